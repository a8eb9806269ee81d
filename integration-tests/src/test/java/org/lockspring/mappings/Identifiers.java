package org.lockspring.mappings;

import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.OneToOne;
import org.hibernate.Session;

/** Entities whose id contains another entity. */
final class Identifiers {

	private Identifiers() {
	}

	@Entity(name = "holder")
	static class Holder extends Sample.Plain {

	}

	@MappedSuperclass
	abstract static class Held implements Sample {

		int amount = 1;

		abstract void holder(Holder holder);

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
			Holder holder = new Holder();
			holder.create(session, id);
			holder(holder);
			session.persist(this);
		}

	}

	/** Without an id class, the entity is its own id. */
	@Entity(name = "derived_id")
	static class Derived extends Held {

		@Id
		@OneToOne
		Holder holder;

		@Override
		void holder(Holder holder) {
			this.holder = holder;
		}

		@Override
		public Sample find(Session session, long id) {
			Derived key = new Derived();
			key.holder = session.find(Holder.class, id);
			return session.find(Derived.class, key);
		}

	}

	record Position(long holder, int line) {
	}

	@Entity(name = "id_class")
	@IdClass(Position.class)
	static class WithIdClass extends Held {

		@Id
		@ManyToOne
		Holder holder;

		@Id
		int line = 2;

		@Override
		void holder(Holder holder) {
			this.holder = holder;
		}

		@Override
		public Sample find(Session session, long id) {
			return session.find(WithIdClass.class, new Position(id, 2));
		}

	}

	@Embeddable
	record Slot(@ManyToOne Holder holder, int line) {
	}

	@Entity(name = "embedded_id")
	static class WithEmbeddedId extends Held {

		@EmbeddedId
		Slot slot;

		@Override
		void holder(Holder holder) {
			this.slot = new Slot(holder, 2);
		}

		@Override
		public Sample find(Session session, long id) {
			return session.find(WithEmbeddedId.class, new Slot(session.find(Holder.class, id), 2));
		}

	}

}
