package org.lockspring.mappings;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import org.hibernate.FlushMode;
import org.hibernate.Session;
import org.hibernate.annotations.ColumnTransformer;
import org.hibernate.annotations.Immutable;
import org.hibernate.annotations.SQLDelete;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.annotations.SQLSelect;
import org.hibernate.annotations.SoftDelete;
import org.hibernate.jpa.HibernateHints;

/** Entities whose rows are not read or deleted in the usual way. */
final class Rows {

	private Rows() {
	}

	@Entity(name = "voucher")
	@SQLDelete(sql = "UPDATE voucher SET deleted = true WHERE id = ?")
	@SQLRestriction("deleted = false")
	static class Voucher extends Sample.Plain {

	}

	@Entity(name = "ticket")
	@SQLDelete(sql = "UPDATE ticket SET deleted = true WHERE id = ?")
	@SQLRestriction("deleted is null")
	static class Ticket extends Sample.Plain {

		@Column(insertable = false, updatable = false)
		Boolean deleted;

	}

	@SoftDelete
	@Entity(name = "soft_deleted")
	static class SoftDeleted extends Sample.Plain {

	}

	@Immutable
	@Entity(name = "balance")
	static class Balance extends Sample.Plain {

		@Override
		public void amount(Session session, int amount) {
			// Only the database changes it
		}

		@Override
		public void create(Session session, long id) {
			this.amount = 1;
			super.create(session, id);
		}

		@Override
		public void store(Session session, int amount) {
			session.createNativeMutationQuery("UPDATE balance SET amount = ?1 WHERE id = ?2")
				.setParameter(1, amount)
				.setParameter(2, this.id)
				.executeUpdate();
		}

	}

	@Entity(name = "custom_loader")
	@SQLSelect(sql = "SELECT id, amount FROM custom_loader WHERE id = ? AND amount > 0")
	@SQLDelete(sql = "UPDATE custom_loader SET amount = 0 WHERE id = ?")
	static class WithLoader extends Sample.Plain {

	}

	/** Every query but a native one fails, which aborts a transaction on PostgreSQL. */
	@Entity(name = "unreadable")
	static class Unreadable extends Sample.Numbered {

		@ColumnTransformer(read = "no_such_function(amount)")
		int amount;

		@Override
		public Sample find(Session session, long id) {
			return session.createNativeQuery("SELECT * FROM unreadable WHERE id = ?1", Unreadable.class)
				.setParameter(1, id)
				.setHint(HibernateHints.HINT_FLUSH_MODE, FlushMode.MANUAL)
				.uniqueResult();
		}

		@Override
		public int amount() {
			return this.amount;
		}

		@Override
		public void amount(Session session, int amount) {
			this.amount = amount;
		}

	}

	/** Its column holds the amount plus 1000, as if it were encrypted. */
	@Entity(name = "encoded")
	static class Encoded extends Sample.Numbered {

		@ColumnTransformer(write = "? + 1000")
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

	static boolean decode(Object entity, Object[] state) {
		if (entity instanceof Encoded) {
			state[0] = (Integer) state[0] - 1000;
		}
		return entity instanceof Encoded;
	}

}
