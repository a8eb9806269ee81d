package org.lockspring.laws;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * The language of programs that append to journals. Each write stores what its caller has
 * read plus one letter, so a journal shows the order of all writes, and any that were
 * lost.
 */
final class Journal {

	/** Every entry point locks this key, which is also that of the leader. */
	static final String KEY = "leader:journal";

	static final List<Class<? extends Enum<?>>> DIMENSIONS = List.of(Access.class, Backend.class, Setup.class,
			Entry.class, Mode.class, Start.class, Outer.class, Own.class, Level.class);

	private Journal() {
	}

	enum Access {

		JDBC_TEMPLATE, JPA, OPEN_IN_VIEW, DATA_JDBC, MYBATIS, JOOQ

	}

	enum Backend {

		REDIS, JDBC, TRANSACTION, DISABLED

	}

	enum Setup {

		DEFAULTS, NO_AUTO_COMMIT,

		/** Guards for Redis and a second database. */
		ALL_GUARDS

	}

	enum Entry {

		TEMPLATE, FIRST_CALL, LATER_CALL, REGISTRY, WITH, ONCE, LEADER, SENDER,

		/** A later call of a {@code LockedTransactionTemplate}. */
		LOCKED_TRANSACTION,

		/**
		 * The first and a later call of a method with {@code joinTransaction = false}.
		 */
		FIRST_SUSPENDING, LATER_SUSPENDING

	}

	enum Mode {

		CORRECTNESS, EFFICIENCY

	}

	enum Start {

		GRANTED, BUSY, SKIPPED,

		/** The lease is lost right after the grant, and the rival runs. */
		OVERTAKEN

	}

	/** What the whole program runs in. */
	enum Outer {

		NOTHING, OUTER, READ_ONLY, SYNCHRONIZATION, AFTER_COMMIT, LISTENER

	}

	/** The propagation of the critical section. */
	enum Own {

		UNDECLARED, REQUIRED, REQUIRES_NEW, NESTED, SUPPORTS, MANDATORY, NOT_SUPPORTED, NEVER

	}

	enum Level {

		DEFAULT, READ_UNCOMMITTED, READ_COMMITTED, REPEATABLE_READ, SERIALIZABLE

	}

	enum Step {

		READ,

		/** Appends to what was read, in the open transaction or a new one. */
		WRITE,

		/** As {@link #WRITE}, but begins no transaction. */
		STATEMENT,

		/** Appends to another row, with {@code REQUIRES_NEW}. */
		WRITE_NEW,

		WRITE_REDIS, WRITE_SECOND, THROW, ROLLBACK_ONLY, OTHER_LOCK, SAME_LOCK,

		/** The store loses the lock, and the holder does not notice. */
		LOSE,

		/** The holder loses the lock, and knows it. */
		REVOKE,

		/** Another instance appends to all journals, unless it would have to wait. */
		RIVAL,

		/** As {@link #RIVAL}, but commits with {@code REQUIRES_NEW}, then rolls back. */
		RIVAL_NEW

	}

	static Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> outside = new ArrayList<>(List.of(Step.READ, Step.READ, Step.READ, Step.OTHER_LOCK));
		List<Step> under = new ArrayList<>(List.of(Step.READ, Step.WRITE, Step.WRITE, Step.WRITE, Step.STATEMENT,
				Step.WRITE_NEW, Step.OTHER_LOCK, Step.SAME_LOCK));
		if (settings.contains(Setup.ALL_GUARDS)) {
			under.addAll(List.of(Step.WRITE_REDIS, Step.WRITE_REDIS, Step.WRITE_SECOND));
		}
		boolean contended = random.nextInt(8) > 0;
		outside.add(contended ? Step.RIVAL : Step.WRITE);
		List<List<Step>> phases = List.of(new ArrayList<>(ProgramFamily.draw(random, 2, outside)),
				new ArrayList<>(ProgramFamily.draw(random, 4, under)),
				new ArrayList<>(ProgramFamily.draw(random, 2, outside)));
		if (contended) {
			List<Step> phase = phases.get(List.of(0, 0, 1, 1, 1, 2).get(random.nextInt(6)));
			int position = random.nextInt(phase.size() + 1);
			// Without a rival, only the commit may reveal the loss
			phase.add(position, List.of(Step.RIVAL, Step.RIVAL, Step.RIVAL_NEW, Step.RIVAL_NEW, Step.REVOKE)
				.get(random.nextInt(5)));
			if (random.nextInt(4) > 0) {
				phase.add(random.nextInt(position + 1), (random.nextInt(4) > 0) ? Step.LOSE : Step.REVOKE);
			}
		}
		if (random.nextBoolean()) {
			// Fills caches, and takes a snapshot
			phases.get(0).add(0, Step.READ);
		}
		if (random.nextInt(5) == 0) {
			phases.get(1 + random.nextInt(2)).add(random.nextBoolean() ? Step.THROW : Step.ROLLBACK_ONLY);
		}
		Program<Step> program = new Program<>(settings, phases.get(0), phases.get(1), phases.get(2));
		// Most calls are granted, and run in one transaction or none
		program = (random.nextInt(3) > 0) ? program.with(Start.GRANTED) : program;
		program = (random.nextInt(4) == 0) ? program.with(Outer.NOTHING).with(Own.REQUIRED) : program;
		return suspendsCaller(program) ? program.with(Own.REQUIRES_NEW) : program;
	}

	static boolean isContended(Program<Step> program) {
		return program.has(Step.RIVAL, Step.RIVAL_NEW, Step.LOSE, Step.REVOKE, Start.OVERTAKEN);
	}

	static boolean isAnnotated(Program<Step> program) {
		return program.has(Entry.FIRST_CALL, Entry.LATER_CALL, Entry.ONCE) || suspendsCaller(program);
	}

	static boolean suspendsCaller(Program<Step> program) {
		return program.has(Entry.FIRST_SUSPENDING, Entry.LATER_SUSPENDING);
	}

	/**
	 * Return whether the entry point itself begins the critical section's transaction.
	 */
	static boolean declaresTransaction(Program<Step> program) {
		return (isAnnotated(program) || program.has(Entry.LOCKED_TRANSACTION)) && !program.has(Own.UNDECLARED);
	}

	static boolean usesJpa(Program<Step> program) {
		return program.has(Access.JPA, Access.OPEN_IN_VIEW);
	}

	static boolean locksInTransaction(Program<Step> program) {
		return program.has(Backend.TRANSACTION) && program.has(Mode.CORRECTNESS);
	}

	/** Return whether the library documents a transaction around the critical section. */
	static boolean hasImplicitTransaction(Program<Step> program) {
		return program.has(Entry.ONCE) || (locksInTransaction(program) && !suspendsCaller(program));
	}

	static boolean isValid(Program<Step> program) {
		return isOffered(program) && worksWithoutLock(program) && (!isContended(program) || isProtected(program));
	}

	private static boolean isOffered(Program<Step> program) {
		return Stream.of(
				locksInTransaction(program) && program.has(Entry.REGISTRY, Entry.WITH, Entry.LEADER, Entry.SENDER,
						Step.LOSE, Step.REVOKE, Start.OVERTAKEN),
				hasImplicitTransaction(program) && isAnnotated(program)
						&& program.has(Own.REQUIRES_NEW, Own.NOT_SUPPORTED, Own.NEVER),
				suspendsCaller(program) && !program.has(Own.REQUIRES_NEW),
				program.has(Entry.WITH, Entry.LEADER, Entry.SENDER) && !program.has(Start.GRANTED),
				program.has(Entry.LOCKED_TRANSACTION) && program.has(Own.UNDECLARED, Start.SKIPPED),
				program.has(Entry.LOCKED_TRANSACTION) && locksInTransaction(program)
						&& !(program.has(Own.REQUIRED) && program.has(Level.DEFAULT)),
				program.has(Mode.EFFICIENCY) && program.has(Entry.ONCE, Entry.SENDER, Entry.LEADER, Step.WRITE_REDIS),
				program.has(Step.WRITE_REDIS, Step.WRITE_SECOND) && !program.has(Setup.ALL_GUARDS))
			.noneMatch(Boolean::booleanValue);
	}

	/** Exclude programs that wait for their own row locks, or that Spring refuses. */
	private static boolean worksWithoutLock(Program<Step> program) {
		boolean suspends = program.has(Own.REQUIRES_NEW, Own.NOT_SUPPORTED)
				&& !program.has(Outer.NOTHING, Outer.SYNCHRONIZATION);
		boolean locksRow = program.before().contains(Step.WRITE)
				|| (program.has(Level.SERIALIZABLE) && program.before().contains(Step.READ));
		boolean inTransaction = !program.has(Outer.NOTHING, Outer.SYNCHRONIZATION);
		return Stream
			.of(suspends && locksRow,
					program.has(Outer.READ_ONLY) && !suspends && program.has(Step.WRITE, Step.STATEMENT),
					program.has(Own.MANDATORY) && !inTransaction,
					program.has(Own.NEVER) && (inTransaction || hasImplicitTransaction(program)),
					program.has(Own.NESTED) && usesJpa(program) && (inTransaction || hasImplicitTransaction(program)),
					program.has(Step.STATEMENT) && (usesJpa(program) || program.has(Setup.NO_AUTO_COMMIT)))
			.noneMatch(Boolean::booleanValue);
	}

	/** Exclude what docs/limits.md lists as unprotected. */
	private static boolean isProtected(Program<Step> program) {
		return Stream
			.of(program.has(Backend.DISABLED, Start.BUSY, Start.SKIPPED),
					program.has(Mode.EFFICIENCY) && !onlyFollowsRival(program) && !knowsOfLoss(program),
					program.before().contains(Step.WRITE) || program.after().contains(Step.WRITE),
					program.has(Backend.TRANSACTION) && program.has(Step.RIVAL_NEW), writesWithoutCommit(program))
			.noneMatch(Boolean::booleanValue);
	}

	/** Return whether the lock is never lost, so that only a snapshot can be old. */
	private static boolean onlyFollowsRival(Program<Step> program) {
		return program.has(Outer.OUTER) && !program.has(Backend.TRANSACTION, Entry.WITH, Step.LOSE, Step.REVOKE,
				Step.RIVAL_NEW, Start.OVERTAKEN, Step.WRITE_SECOND);
	}

	/**
	 * Return whether the holder learns of its loss at once, and its lease is one that is
	 * checked before each commit.
	 */
	private static boolean knowsOfLoss(Program<Step> program) {
		return program.under().contains(Step.REVOKE) && program.has(Outer.NOTHING, Outer.OUTER)
				&& !program.has(Backend.TRANSACTION, Entry.REGISTRY, Entry.WITH, Step.LOSE, Start.OVERTAKEN);
	}

	/**
	 * Spring commits what joins a completed transaction only by restoring auto-commit.
	 */
	private static boolean writesWithoutCommit(Program<Step> program) {
		return program.has(Outer.AFTER_COMMIT, Outer.LISTENER) && program.has(Step.WRITE)
				&& (usesJpa(program) || program.has(Setup.NO_AUTO_COMMIT))
				&& !program.has(Own.REQUIRES_NEW, Own.NOT_SUPPORTED) && !hasImplicitTransaction(program);
	}

}
