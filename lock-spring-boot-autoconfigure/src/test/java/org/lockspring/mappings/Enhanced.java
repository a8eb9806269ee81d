package org.lockspring.mappings;

import jakarta.persistence.Basic;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import org.hibernate.Session;

/** Has a lazy column. No code may name it before {@link Kind} has enhanced it. */
@Entity(name = "enhanced")
class Enhanced implements Sample {

	@Id
	long id;

	@Basic(fetch = FetchType.LAZY)
	Integer amount;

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
		session.persist(this);
	}

}
