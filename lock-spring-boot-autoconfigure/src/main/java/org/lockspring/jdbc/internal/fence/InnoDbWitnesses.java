package org.lockspring.jdbc.internal.fence;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.DriverSessions;
import org.lockspring.jdbc.internal.DriverSetting;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.OwnCallback;
import org.lockspring.transaction.internal.TransactionCallbacks;
import org.lockspring.transaction.internal.TransactionState;

/**
 * Lends {@link WitnessRows} to the transactions on MySQL and MariaDB, so that there are
 * about as many as connections.
 */
final class InnoDbWitnesses {

	/**
	 * Rows pass to another connection only after this time. With snapshot isolation,
	 * MariaDB refuses a row that has changed since the snapshot.
	 */
	private static final long REST = Duration.ofSeconds(1).toNanos();

	private final Runnable storing;

	/** By URL, because a router has several databases. */
	private final Map<String, Database> databases = new ConcurrentHashMap<>();

	InnoDbWitnesses(Runnable storing) {
		this.storing = storing;
	}

	/** Begin to take witnesses in the transaction of a session, until it completes. */
	WitnessSource begin(JdbcSession session, TransactionCallbacks callbacks) {
		this.storing.run();
		Database database = this.databases.computeIfAbsent(session.url(), Database::new);
		Use use = new Use(session, database, session.withConnection(DriverSessions::id));
		callbacks.registerLast(use);
		return use;
	}

	private static final class Database {

		final InnoDbInspection inspection;

		/** Oldest first. Guarded by this object. */
		private final Deque<Idle> idle = new ArrayDeque<>();

		Database(String url) {
			this.inspection = new InnoDbInspection(url);
		}

		synchronized WitnessRows take(long connection) {
			for (Iterator<Idle> all = this.idle.descendingIterator(); all.hasNext();) {
				Idle next = all.next();
				if (next.connection() == connection && connection != DriverSessions.UNKNOWN) {
					all.remove();
					return next.rows();
				}
			}
			return (!this.idle.isEmpty() && TransactionState.current().beganAfter(this.idle.getFirst().since() + REST))
					? this.idle.removeFirst().rows() : new WitnessRows();
		}

		synchronized void giveBack(WitnessRows rows, long connection) {
			this.idle.addLast(new Idle(rows, connection, System.nanoTime()));
		}

	}

	private record Idle(WitnessRows rows, long connection, long since) {
	}

	/** The rows of one transaction. */
	private static final class Use implements WitnessSource, OwnCallback {

		private final JdbcSession session;

		private final Database database;

		private final long connection;

		private final WitnessRows rows;

		/** A claim that is made again leaves the same trace again. */
		private final Map<FenceClaim, Long> traces = new HashMap<>(2);

		/** The parts that become ready with the commit. */
		private final Set<Long> written = new HashSet<>(2);

		private boolean blocked;

		Use(JdbcSession session, Database database, long connection) {
			this.session = session;
			this.database = database;
			this.connection = connection;
			this.rows = database.take(connection);
		}

		@Override
		public @Nullable Witness take(FenceClaim claim, boolean lasting, Predicate<ClaimAdditions> send) {
			long part = lasting ? WitnessRows.LASTING : WitnessRows.RENAMED;
			long witness = lasting ? part : this.traces.computeIfAbsent(claim, (absent) -> WitnessRows.newTrace());
			ClaimAdditions taking = lasting ? this.rows.lock() : this.rows.leave(witness);
			boolean ready = this.rows.isReady(part);
			if (!send.test(ready ? taking : ClaimAdditions.NONE)) {
				return null;
			}
			if (!ready && !((lasting || writeAlone(claim, this.rows.prepareTraces())) && writeAlone(claim, taking))) {
				return Witness.NONE;
			}
			this.written.add(part);
			return new InnoDbWitness(this.database.inspection, this.rows, witness, this.connection,
					this.session.withConnection(DriverSessions::user));
		}

		/** A new row can wait for a gap that another key's transaction has locked. */
		private boolean writeAlone(FenceClaim claim, ClaimAdditions additions) {
			Map<String, Object> parameters = claim.parameters(Integer.MAX_VALUE);
			JdbcSession brief = this.session.withConnection(DriverSetting::of).contains(DriverSetting.FATAL_TIMEOUT)
					? this.session : this.session.withTimeout(MarkStatements.GRACE);
			this.blocked = this.blocked || !InnoDbMarks.completes(this.session, () -> brief
				.update(additions.insertAlone(), ClaimAdditions.of(List.of(), parameters).and(additions).parameters()));
			return !this.blocked;
		}

		@Override
		public void afterCompletion(int status) {
			this.rows.used(this.written, status == STATUS_COMMITTED);
			if (!this.blocked && status != STATUS_UNKNOWN) {
				this.database.giveBack(this.rows, this.connection);
			}
		}

	}

}
