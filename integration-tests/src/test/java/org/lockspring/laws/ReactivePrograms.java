package org.lockspring.laws;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

import org.lockspring.internal.report.Risk;

/**
 * Reactive programs that read and write one row under a lock, inside and around R2DBC
 * transactions. Each writer sets its own bit in the value that it has read, and records
 * the bit in the same transaction. In any serial order, the row has all recorded bits.
 */
final class ReactivePrograms implements ProgramFamily<ReactivePrograms.Step> {

	private static final List<String> TABLES = List.of("written", "counter", "lock_fence");

	private final ReactiveDatabase database;

	private final Map<List<Enum<?>>, ReactiveApplication> applications = new HashMap<>();

	ReactivePrograms(ReactiveDatabase database) {
		this.database = database;
		this.database.jdbc().execute("CREATE TABLE written (id VARCHAR(40), writer BIGINT)");
		if (isPostgres()) {
			// Autovacuum would lock an emptied table, and no statement of a program waits
			TABLES.forEach(
					(table) -> this.database.jdbc().execute("ALTER TABLE " + table + " SET (vacuum_truncate = false)"));
		}
	}

	private boolean isPostgres() {
		return this.database.platform().equals("postgresql");
	}

	/** REPEATABLE READ is the default of MySQL and MariaDB. */
	private boolean hasSnapshot(Program<Step> program) {
		return program.get(Outer.class).hasSnapshot() || (this.database.isInnoDb() && !program.has(Outer.NO_OUTER));
	}

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return List.of(Mode.class, Entrance.class, Outer.class, Own.class, Failure.class, Backend.class, Pool.class,
				Older.class);
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> before = new ArrayList<>(List.of(Step.READ));
		List<Step> under = new ArrayList<>(List.of(Step.READ, Step.WRITE, Step.WRITE, Step.WRITE_NEW, Step.AGAIN));
		List<Step> after = new ArrayList<>(
				List.of(Step.READ, Step.AGAIN, Step.PARALLEL, Step.OTHER_MODE, Step.THROW, Step.CANCEL));
		if (random.nextInt(4) > 0) {
			before.add(Step.RIVAL);
			under.addAll(List.of(Step.RIVAL, Step.OVERTAKE, Step.RESUME));
			after.addAll(List.of(Step.RIVAL, Step.OVERTAKE, Step.RESUME, Step.REVOKE, Step.ABORT));
		}
		if (settings.contains(Backend.JDBC)) {
			under.addAll(List.of(Step.WRITE_BLOCKING, Step.WRITE_BLOCKING));
		}
		if (random.nextInt(8) == 0) {
			before.add(Step.BAD_SQL);
			under.add(Step.BAD_SQL);
		}
		List<Step> section = new ArrayList<>(ProgramFamily.draw(random, 4, under));
		if (random.nextBoolean()) {
			section.addAll(ProgramFamily.draw(random, 1, List.of(Step.THROW, Step.CANCEL, Step.REVOKE)));
		}
		return new Program<>(settings, ProgramFamily.draw(random, 2, before), section,
				ProgramFamily.draw(random, 2, after));
	}

	@Override
	public boolean isValid(Program<Step> program) {
		boolean readOnly = program.get(Outer.class).isReadOnly();
		// These claim on a second connection, as documented
		boolean claimsBeside = readOnly || program.has(Step.BAD_SQL)
				|| (program.has(Backend.JDBC) && program.get(Outer.class).hasSnapshot());
		boolean losesLease = program.has(Step.OVERTAKE, Step.REVOKE) || !program.has(Older.NO_OLDER);
		// A JDBC transaction would wait for the rows or the claim of a reactive one
		if (program.has(Step.WRITE_BLOCKING) && (!program.has(Backend.JDBC)
				|| program.has(Step.WRITE, Entrance.SENDER, Own.REQUIRES_NEW) || program.under().contains(Step.AGAIN)
				|| (program.has(Outer.NO_OUTER) && !program.has(Own.NO_OWN)))) {
			return false;
		}
		if (program.has(Step.WRITE_BLOCKING) && this.database.isInnoDb() && hasSnapshot(program)) {
			return false;
		}
		return !(program.has(Pool.ONE_CONNECTION) && (claimsBeside || program.has(Own.REQUIRES_NEW, Step.WRITE_NEW)))
				&& !(readOnly && program.has(Step.WRITE) && !program.has(Own.REQUIRES_NEW))
				&& !(readOnly && program.has(Step.PARALLEL))
				&& !(losesLease && program.has(Mode.EFFICIENCY, Backend.DISABLED)) && !(program.has(Entrance.SENDER)
						&& program.has(Mode.EFFICIENCY, Step.REVOKE, Step.PARALLEL, Step.OTHER_MODE));
	}

	@Override
	public Verdict check(Program<Step> program) {
		if (program.has(Backend.DISABLED) && program.has(Own.REQUIRES_NEW) && !program.has(Outer.NO_OUTER)
				&& program.under().contains(Step.CANCEL)) {
			// Its two rollbacks race, which leaks a connection and drops the callbacks
			return Verdict.holds("not run: Spring's manager cancels an inner transaction");
		}
		ReactiveApplication application = this.applications.computeIfAbsent(
				List.of(program.get(Backend.class), program.get(Pool.class)),
				(absent) -> new ReactiveApplication(this.database, program.get(Backend.class),
						program.has(Pool.ONE_CONNECTION) ? 1 : 10));
		Refusals refusals = new Refusals(application.context);
		Verdict verdict = refusals.check(mayFollowSnapshot(program) ? Set.of(Risk.OLD_SNAPSHOT) : Set.of(),
				() -> judge(program, application));
		return (verdict.label().equals("transparency") && refusals.include(Risk.OLD_SNAPSHOT))
				? Verdict.holds("refused: old snapshot") : verdict;
	}

	/** A query that has failed may have taken the snapshot too. */
	private boolean mayFollowSnapshot(Program<Step> program) {
		return program.has(Mode.EFFICIENCY) && hasSnapshot(program) && !program.has(Outer.SERIALIZABLE)
				&& (program.before().contains(Step.READ) || program.before().contains(Step.BAD_SQL));
	}

	private Verdict judge(Program<Step> program, ReactiveApplication application) {
		TABLES.forEach((table) -> this.database.jdbc().execute("DELETE FROM " + table));
		ReactiveRun.Result result = new ReactiveRun(this.database, application, program, true).execute();
		if (program.has(Older.NO_OLDER) && !program.has(Step.RIVAL, Step.OVERTAKE, Step.REVOKE, Step.ABORT)) {
			ReactiveRun.Result reference = new ReactiveRun(this.database, application, program, false).execute();
			if (!result.equals(reference) && hasSnapshot(program) && result
				.equals(new ReactiveRun(this.database, application, program, false).withQueryForClaim().execute())) {
				return Verdict.holds("not transparent: the claim starts the snapshot");
			}
			if (!result.equals(reference) && this.database.isInnoDb() && hasSnapshot(program)
					&& program.has(Backend.JDBC) && program.has(Step.READ, Mode.EFFICIENCY)
					&& (!result.ran() || isLaterCallRefused(program, result))) {
				return Verdict.holds("not transparent: the JDBC guard has replaced the claim in the snapshot");
			}
			return result.equals(reference) ? Verdict.holds("transparent")
					: Verdict.violates("transparency", result + " instead of " + reference);
		}
		if (result.writers().stream().anyMatch((bit) -> (result.amount() & bit) == 0)) {
			return lostUpdate(program, result);
		}
		if (result.releasedEarly()) {
			return Verdict.violates("hold", "a rival acquired the lock before the transaction ended");
		}
		long committed = result.writers().stream().filter((bit) -> bit < ReactiveRun.OLDER).count();
		boolean honest = switch (result.outcome()) {
			case "returned" -> committed == result.writes();
			case "LockLostException", "StaleFencingTokenException", "SenderLockException" ->
				committed == result.earlier();
			default -> true;
		};
		return honest ? Verdict.holds(result.ran() ? result.outcome() : "refused")
				: Verdict.violates("honest outcome", result.toString());
	}

	/** The transaction has read under an EFFICIENCY lock, before its first claim. */
	private static boolean isLaterCallRefused(Program<Step> program, ReactiveRun.Result result) {
		return program.has(Mode.EFFICIENCY) && program.has(Step.OTHER_MODE)
				&& result.outcome().equals("ReactiveConflictException");
	}

	/** Count the documented limits under their own labels. */
	private Verdict lostUpdate(Program<Step> program, ReactiveRun.Result result) {
		// On PostgreSQL, an error undoes the claim before the rollback does
		boolean mayFail = isPostgres() && (program.has(Step.BAD_SQL)
				|| (program.has(Failure.CAUGHT) && program.get(Outer.class).hasSnapshot()));
		if (program.has(Older.OLDER_RELEASE) && (program.has(Step.ABORT) || (mayFail && program.has(Step.RESUME)))
				&& program.has(Own.REQUIRES_NEW, Step.WRITE_NEW)) {
			return Verdict.holds("unprotected: released version during the rollback");
		}
		if (this.database.isInnoDb() && hasSnapshot(program) && program.has(Step.RIVAL)
				&& program.has(Mode.EFFICIENCY, Backend.DISABLED)) {
			return Verdict.holds("unprotected: old snapshot without a claim");
		}
		if (this.database.isInnoDb() && hasSnapshot(program) && program.has(Own.REQUIRES_NEW, Step.WRITE_NEW)
				&& (!result.reads().isEmpty() || program.has(Step.BAD_SQL))) {
			return Verdict.holds("unprotected: own snapshot is older than an inner commit");
		}
		if (hasSnapshot(program) && program.before().contains(Step.RIVAL)
				&& program.has(Step.WRITE_NEW, Step.WRITE_BLOCKING)
				&& program.has(Mode.EFFICIENCY, Backend.DISABLED, Backend.JDBC)) {
			return Verdict.holds("unprotected: old snapshot written by another transaction");
		}
		return Verdict.violates("serial order", result.toString());
	}

	@Override
	public void close() {
		this.applications.values().forEach(ReactiveApplication::close);
		this.database.close();
	}

	@Override
	public String toString() {
		return "reactive programs on " + this.database.platform();
	}

	enum Mode {

		CORRECTNESS, EFFICIENCY

	}

	enum Entrance {

		TEMPLATE, MONO, FLUX, SUSPEND, SENDER

	}

	/** The transaction around the whole program. */
	enum Outer {

		NO_OUTER, OUTER, SAVEPOINT, READ_ONLY, REPEATABLE_READ, SERIALIZABLE, READ_ONLY_SNAPSHOT;

		boolean isReadOnly() {
			return this == READ_ONLY || this == READ_ONLY_SNAPSHOT;
		}

		boolean hasSnapshot() {
			return this == REPEATABLE_READ || this == SERIALIZABLE || this == READ_ONLY_SNAPSHOT;
		}

	}

	/** The transaction around the steps under the lock. */
	enum Own {

		NO_OWN, REQUIRED, REQUIRES_NEW, NESTED

	}

	/** What the caller does with a failure of the locked call. */
	enum Failure {

		PROPAGATED, CAUGHT

	}

	/** With {@code JDBC}, a second guard uses the same table. */
	enum Backend {

		MEMORY, JDBC, REDIS, DISABLED

	}

	enum Pool {

		LARGE_POOL, ONE_CONNECTION

	}

	/**
	 * An earlier holder that has read the row, has lost its lease unawares, and writes at
	 * the end.
	 */
	enum Older {

		NO_OLDER, OLDER_R2DBC, OLDER_JDBC,

		/**
		 * A JDBC holder that ignores the row of inner commits, as the released versions
		 * do.
		 */
		OLDER_RELEASE

	}

	enum Step {

		READ, WRITE, THROW, CANCEL,

		/** Ignore a failed statement, which aborts a PostgreSQL transaction. */
		BAD_SQL,

		/** Write with {@code REQUIRES_NEW}. */
		WRITE_NEW,

		/** Write in a JDBC transaction on the same database. */
		WRITE_BLOCKING,

		/** Acquire the same lock, read and write. */
		AGAIN,

		/** Do that in two concurrent branches. */
		PARALLEL,

		/** Acquire the same key in the other mode. */
		OTHER_MODE,

		/** Another instance tries to acquire the lock, read and write. */
		RIVAL,

		/** The store drops the lock unnoticed, and a rival runs. */
		OVERTAKE,

		/** The holder learns that it has lost the lock. */
		REVOKE,

		/** The older holder tries to write now. */
		RESUME,

		/**
		 * The database rolls back, and the older holder writes before the caller notices.
		 */
		ABORT

	}

}
