package org.lockspring.laws;

import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLostException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.SenderLockException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.laws.Journal.Entry;
import org.lockspring.laws.Journal.Level;
import org.lockspring.laws.Journal.Mode;
import org.lockspring.laws.Journal.Outer;
import org.lockspring.laws.Journal.Own;
import org.lockspring.laws.Journal.Setup;
import org.lockspring.laws.Journal.Step;
import org.mybatis.spring.MyBatisSystemException;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.TransactionSystemException;

/** Compares a run of a {@link Journal} program with one that has no lock and no rival. */
record JournalOracle(Database database, Program<Step> program, JournalRun reference, JournalRun locked) {

	Verdict verdict() {
		Verdict strict = strictVerdict();
		if (strict.violated() && isRefusedForItsSnapshot()) {
			return Verdict.holds("refused: query on an old snapshot");
		}
		if (strict.violated() && onlyReadsOldEntity()) {
			return Verdict.holds("limit: an unchanged entity from an old snapshot");
		}
		if (strict.violated() && isOnlyFresher()) {
			return Verdict.holds("limit: fresher than without the lock");
		}
		if (strict.violated() && conflictsWithOwnWrite()) {
			return Verdict.holds("limit: own write, refused");
		}
		if (strict.violated() && startsSnapshotEarly()) {
			return Verdict.holds("limit: the claim starts the snapshot");
		}
		if (strict.violated() && readsUnclaimedSnapshot()) {
			return Verdict.holds("limit: read-only transaction beside a second guard");
		}
		if (strict.violated() && readsUnmanagedSnapshot()) {
			return Verdict.holds("limit: snapshot outside a transaction");
		}
		return (strict.violated() && readsOldH2Snapshot()) ? Verdict.holds("limit: H2 keeps an old snapshot") : strict;
	}

	/** Return whether an EFFICIENCY lock can begin after a snapshot has been taken. */
	static boolean mayFollowSnapshot(Database database, Program<Step> program) {
		boolean repeatableRead = program.has(Level.REPEATABLE_READ)
				|| (database.isInnoDb() && program.has(Level.DEFAULT));
		return database != Database.H2 && repeatableRead && program.has(Mode.EFFICIENCY)
				&& (program.before().contains(Step.READ) || program.before().contains(Step.WRITE))
				&& (!program.has(Outer.NOTHING) || program.has(Setup.NO_AUTO_COMMIT));
	}

	private boolean isRefusedForItsSnapshot() {
		return mayFollowSnapshot(this.database, this.program) && isSerial(false)
				&& Stream.<Throwable>iterate(this.locked.failure, Objects::nonNull, Throwable::getCause)
					.anyMatch((cause) -> cause instanceof InvalidLockDefinitionException
							&& cause.getMessage().contains("lock.intended.old-snapshot"));
	}

	/** The persistence context answers without a query. */
	private boolean onlyReadsOldEntity() {
		return mayFollowSnapshot(this.database, this.program) && Journal.usesJpa(this.program)
				&& this.program.under().contains(Step.READ) && !this.locked.earlierRivals.isEmpty() && isSerial(false);
	}

	/**
	 * A lock cannot tell who has changed a row, so it also reveals the caller's own
	 * writes.
	 */
	private boolean isOnlyFresher() {
		return this.reference.missedOwnWrite && isSerial(false)
				&& (this.locked.outcome().equals(this.reference.outcome()) || isConflict(this.reference.failure))
				&& IntStream.range(0, written().size())
					.allMatch((i) -> this.reference.journals.get(i)
						.chars()
						.allMatch((letter) -> written().get(i).indexOf(letter) >= 0));
	}

	/**
	 * A listener's change stays pending while a new transaction changes the same entity.
	 */
	private boolean conflictsWithOwnWrite() {
		return Journal.usesJpa(this.program) && this.program.has(Outer.AFTER_COMMIT, Outer.LISTENER)
				&& (this.program.before().contains(Step.WRITE) || this.program.after().contains(Step.WRITE))
				&& this.program.under().contains(Step.WRITE) && this.program.after().contains(Step.OTHER_LOCK)
				&& this.locked.failure instanceof OptimisticLockingFailureException
				&& this.locked.journals.equals(this.reference.journals);
	}

	/** The lock only warns here, so nothing notices an old snapshot. */
	private boolean readsUnclaimedSnapshot() {
		return this.program.has(Setup.ALL_GUARDS) && this.program.has(Outer.READ_ONLY)
				&& this.program.before().contains(Step.READ)
				&& (this.program.has(Level.REPEATABLE_READ, Level.SERIALIZABLE)
						|| (this.database.isInnoDb() && this.program.has(Level.DEFAULT)))
				&& this.locked.lockedReads.stream().anyMatch((read) -> !read.startsWith(this.locked.earlierRivals))
				&& isSerial(false);
	}

	/**
	 * H2 has a snapshot for each table, so the claim is accepted. It refuses a lost
	 * update itself.
	 */
	private boolean readsOldH2Snapshot() {
		return this.database == Database.H2 && this.program.has(Level.REPEATABLE_READ) && this.program.has(Outer.OUTER)
				&& this.program.before().contains(Step.READ) && !this.locked.earlierRivals.isEmpty() && isSerial(false);
	}

	/**
	 * Without auto-commit, a read begins a transaction that neither Spring nor the lock
	 * may end.
	 */
	private boolean readsUnmanagedSnapshot() {
		return this.program.has(Setup.NO_AUTO_COMMIT)
				&& this.program.has(Outer.SYNCHRONIZATION, Outer.AFTER_COMMIT, Outer.LISTENER)
				&& (this.database.isInnoDb() || this.program.has(Level.REPEATABLE_READ, Level.SERIALIZABLE))
				&& this.program.before().contains(Step.READ)
				&& this.locked.lockedReads.stream().anyMatch((read) -> !read.startsWith(this.locked.earlierRivals));
	}

	/**
	 * The outer transaction misses an inner commit. It must fail rather than overwrite
	 * it.
	 */
	private boolean startsSnapshotEarly() {
		if (this.database == Database.POSTGRESQL && this.program.has(Level.SERIALIZABLE)
				&& this.program.has(Step.WRITE_NEW, Own.REQUIRES_NEW, Own.NOT_SUPPORTED)
				&& (isConflict(this.locked.failure) || isConflict(this.reference.failure))) {
			// Table scans make the two transactions conflict even on different rows
			return isSerial(false);
		}
		return !this.database.isInnoDb() && this.program.has(Level.REPEATABLE_READ, Level.SERIALIZABLE)
				&& this.program.has(Outer.OUTER) && this.program.has(Own.REQUIRES_NEW, Own.NOT_SUPPORTED)
				&& this.locked.missedOwnWrite
				&& (isConflict(this.locked.failure) || written().equals(this.reference.journals)) && isSerial(false);
	}

	private static boolean isConflict(Throwable failure) {
		if (failure instanceof TransactionSystemException rollback && rollback.getApplicationException() != null) {
			return isConflict(rollback.getApplicationException()); // H2 has dropped the
																	// savepoint
		}
		// H2 has further causes below its SQLException
		return failure instanceof ConcurrencyFailureException
				|| Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
					.anyMatch((cause) -> cause instanceof SQLException sql && "40001".equals(sql.getSQLState()));
	}

	private Verdict strictVerdict() {
		if (isRefusedAsDocumented()) {
			return Verdict.holds("refused: read-only transaction");
		}
		if (!Journal.isContended(this.program)) {
			return this.locked.toString().equals(this.reference.toString()) ? Verdict.holds("transparent")
					: violates("transparency");
		}
		boolean complete = this.locked.entered == this.reference.entered
				&& this.locked.outcome().equals(this.reference.outcome());
		if (!isSerial(complete && this.locked.failure == null)) {
			return violates("serial order");
		}
		if (this.locked.overtaken && this.locked.entered && (Journal.suspendsCaller(this.program)
				|| (this.program.has(Outer.NOTHING) && this.program.has(Own.REQUIRED)))) {
			return violates("refusal before the method");
		}
		return outcome(complete);
	}

	/** The only refusal of an uncontended call. */
	private boolean isRefusedAsDocumented() {
		return this.program.has(Outer.READ_ONLY) && !this.program.has(Entry.WITH, Entry.LEADER)
				&& !Journal.suspendsCaller(this.program) && this.program.has(Mode.CORRECTNESS) && !this.locked.entered
				&& this.locked.failure instanceof InvalidLockDefinitionException;
	}

	/**
	 * Return whether all calls took effect in the order in which they acquired the lock.
	 */
	private boolean isSerial(boolean returned) {
		String earlier = this.locked.earlierRivals + "[a-z]*";
		String later = this.locked.rivals.substring(this.locked.earlierRivals.length());
		boolean checksReads = returned && !String.join("", written()).isEmpty()
				&& !this.program.has(Step.ROLLBACK_ONLY);
		return this.locked.journals.stream().allMatch((journal) -> journal.matches(earlier + later))
				&& (!checksReads || this.locked.lockedReads.stream()
					.limit(readsBeforeWrite())
					.allMatch((read) -> read.matches(earlier)));
	}

	/** Fencing refuses the writes of a stale holder, and not its reads. */
	private long readsBeforeWrite() {
		int last = Stream.of(Step.WRITE, Step.STATEMENT, Step.WRITE_NEW)
			.mapToInt(this.program.under()::lastIndexOf)
			.max()
			.orElseThrow();
		return this.program.under().stream().limit(last + 1L).filter(Step.READ::equals).count();
	}

	private Verdict outcome(boolean complete) {
		RuntimeException failure = this.locked.failure;
		if (complete) {
			return (failure != null || written().equals(this.reference.journals)) ? Verdict.holds("serial")
					: violates("honest outcome");
		}
		if (failure instanceof LockOutcomeUnknownException) {
			return Verdict.holds("outcome unknown");
		}
		if (failure instanceof MyBatisSystemException wrapper && this.program.has(Step.STATEMENT)
				&& (wrapper.contains(StaleFencingTokenException.class) || wrapper.contains(LockLostException.class))) {
			return Verdict.holds("limit: MyBatis wraps a refused statement");
		}
		if (!String.join("", written()).isEmpty()) {
			// While a transaction keeps the lock, unlock() does not ask the store, and
			// a refusal by Redis does not end the lease
			boolean ofOneWrite = this.program.has(Entry.REGISTRY) && this.program.has(Outer.OUTER, Outer.READ_ONLY)
					&& this.program.has(Step.LOSE) && this.program.has(Step.WRITE_REDIS)
					&& failure instanceof StaleFencingTokenException;
			return ofOneWrite ? Verdict.holds("limit: a registry lock's exception covers one write")
					: violates("honest outcome");
		}
		if (failure instanceof LockLostException || failure instanceof StaleFencingTokenException
				|| failure instanceof SenderLockException) {
			return Verdict.holds("lost, nothing committed");
		}
		if (isConflict(failure)) {
			return Verdict.holds(this.locked.entered ? "conflict, nothing committed" : "refused: old snapshot");
		}
		if (failure instanceof LockNotAcquiredException && this.program.has(Mode.EFFICIENCY)
				&& this.program.has(Outer.OUTER) && this.program.has(Step.REVOKE)
				&& Collections.frequency(this.program.under(), Step.SAME_LOCK) > 1) {
			// The transaction keeps the second lease, and could not commit anyway
			return Verdict.holds("limit: a lock that was acquired again after its loss is busy");
		}
		boolean deposed = this.program.has(Entry.LEADER) && !this.locked.entered
				&& this.program.has(Step.LOSE, Step.REVOKE);
		return deposed ? Verdict.holds("skipped: not the leader") : violates("honest outcome");
	}

	private List<String> written() {
		return this.locked.journals.stream().map((journal) -> journal.replaceAll("\\d", "")).toList();
	}

	private Verdict violates(String law) {
		return Verdict.violates(law, "%s, rivals '%s'; without the lock: %s; %s".formatted(this.locked,
				this.locked.rivals, this.reference, this.locked.failure));
	}

}
