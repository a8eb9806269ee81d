package org.lockspring.mappings;

import jakarta.persistence.Id;
import jakarta.persistence.MappedSuperclass;
import org.hibernate.Session;

/** An entity that keeps one number by means of a particular mapping. */
public interface Sample {

	int amount();

	void amount(Session session, int amount);

	/** Persist this new entity with the amount 1. */
	void create(Session session, long id);

	/** Find the entity of this class that was created with a number. */
	default Sample find(Session session, long id) {
		return session.find(getClass(), id);
	}

	/** Change the row, even if the mapping does not let the entity do that. */
	default void store(Session session, int amount) {
		amount(session, amount);
	}

	default void delete(Session session) {
		session.remove(this);
	}

	/** Return what a program can see of the entity. */
	default String describe() {
		return String.valueOf(amount());
	}

	@MappedSuperclass
	abstract class Numbered implements Sample {

		@Id
		long id;

		@Override
		public void create(Session session, long id) {
			this.id = id;
			amount(session, 1);
			session.persist(this);
		}

	}

	/** Keeps its number in a plain column. */
	@MappedSuperclass
	abstract class Plain extends Numbered {

		int amount;

		@Override
		public int amount() {
			return this.amount;
		}

		@Override
		public void amount(Session session, int amount) {
			this.amount = amount;
		}

	}

}
