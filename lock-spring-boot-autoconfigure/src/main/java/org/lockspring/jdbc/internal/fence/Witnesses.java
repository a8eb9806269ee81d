package org.lockspring.jdbc.internal.fence;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.sql.internal.BuiltInDialects;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.TransactionCallbacks;
import org.lockspring.transaction.internal.TransactionState;

/** Decides which {@link Witness} each claim of one guard gets. */
public final class Witnesses {

	private final DataSource dataSource;

	private final PostgreSqlWitnesses postgreSql = new PostgreSqlWitnesses();

	private final InnoDbWitnesses innoDb;

	/**
	 * Create an instance.
	 * @param storing is called before a witness is stored as a row
	 */
	public Witnesses(DataSource dataSource, Runnable storing) {
		this.dataSource = dataSource;
		this.innoDb = new InnoDbWitnesses(storing);
	}

	/**
	 * Send a claim in the thread's transaction, and return its witness.
	 * @param send returns whether the claim has been made
	 * @return {@code null} if it has not
	 */
	@Nullable Witness take(JdbcSession session, FenceClaim claim, Predicate<ClaimAdditions> send) {
		Taken taken = taken(session);
		return (taken != null) ? taken.take(claim, send) : WitnessSource.NONE.take(claim, false, send);
	}

	/**
	 * Return whether the claims of the thread's transaction can have witnesses. Its
	 * server is then known to be PostgreSQL, MySQL or MariaDB itself.
	 */
	boolean areAvailable(JdbcSession session) {
		Taken taken = taken(session);
		return taken != null && !taken.source.equals(WitnessSource.NONE);
	}

	private @Nullable Taken taken(JdbcSession session) {
		TransactionCallbacks callbacks = TransactionState.current().callbacks().orElse(null);
		// Otherwise, nothing would tell when the connection's transaction ends
		if (callbacks == null || !OpenTransaction.isCurrent(this.dataSource)) {
			return null;
		}
		List<?> transaction = List.of(this, TransactionState.current().status().orElseThrow());
		return callbacks.state(Transactions.class, Transactions::new).taken.computeIfAbsent(transaction,
				(absent) -> new Taken(source(session, callbacks)));
	}

	private WitnessSource source(JdbcSession session, TransactionCallbacks callbacks) {
		if (BuiltInDialects.isPostgreSql(session.dialect())) {
			return this.postgreSql.begin(session);
		}
		return session.isInnoDb() ? this.innoDb.begin(session, callbacks) : WitnessSource.NONE;
	}

	/** The transactions of two managers can share one list of callbacks. */
	private static final class Transactions {

		final Map<List<?>, Taken> taken = new HashMap<>(2);

	}

	/** The witnesses of one transaction. */
	private static final class Taken {

		private final WitnessSource source;

		/**
		 * Serves all claims with which the transaction begins. It is taken only once:
		 * after a rollback by the server, it would confirm claims that are gone.
		 */
		private @Nullable Witness lasting;

		Taken(WitnessSource source) {
			this.source = source;
		}

		@Nullable Witness take(FenceClaim claim, Predicate<ClaimAdditions> send) {
			if (!TransactionState.current().isBeginning()) {
				return this.source.take(claim, false, send);
			}
			if (this.lasting != null) {
				return send.test(ClaimAdditions.NONE) ? this.lasting : null;
			}
			this.lasting = this.source.take(claim, true, send);
			return this.lasting;
		}

	}

}
