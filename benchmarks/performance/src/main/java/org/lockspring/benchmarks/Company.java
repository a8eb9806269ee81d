package org.lockspring.benchmarks;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** The employer of several {@link User users}. */
@Entity
class Company {

	@Id
	long id;

	String name = "";

}
