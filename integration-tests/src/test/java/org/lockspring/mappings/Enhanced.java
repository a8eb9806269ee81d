package org.lockspring.mappings;

import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

import jakarta.persistence.Basic;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import org.hibernate.Session;

/** Has lazy attributes. No code may name it before {@link Kind} has enhanced it. */
@Entity(name = "enhanced")
class Enhanced implements Sample {

	@Id
	long id;

	@Basic(fetch = FetchType.LAZY)
	Integer amount;

	@ElementCollection
	Set<String> tags = new HashSet<>();

	@Override
	public int amount() {
		return this.amount;
	}

	@Override
	public void amount(Session session, int amount) {
		this.amount = amount;
	}

	@Override
	public void create(Session session, long id) {
		this.id = id;
		this.amount = 1;
		this.tags.add("new");
		session.persist(this);
	}

	@Override
	public String describe() {
		return this.amount + " " + new TreeSet<>(this.tags);
	}

}
