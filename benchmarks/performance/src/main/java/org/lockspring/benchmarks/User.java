package org.lockspring.benchmarks;

import java.util.HashSet;
import java.util.Set;

import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.Table;
import org.jspecify.annotations.Nullable;

/** An entity with an association and a collection, which a job reads before its lock. */
@Entity
@Table(name = "users")
class User {

	@Id
	long id;

	String name = "";

	@ManyToOne
	@Nullable Company company;

	@ElementCollection
	@Column(name = "role")
	Set<String> roles = new HashSet<>();

}
