package org.lockspring.laws;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Journal.Entry;
import org.lockspring.laws.Journal.Level;
import org.lockspring.laws.Journal.Mode;
import org.lockspring.laws.Journal.Outer;
import org.lockspring.laws.Journal.Own;

/**
 * The language of programs whose holder stalls and loses its lock, so that a successor
 * has to end its transactions. They enter the lock like {@link Journal} programs. Each
 * kind of transaction appends to its own journal, so that none waits for another.
 */
final class Takeover {

	static final List<Class<? extends Enum<?>>> DIMENSIONS = List.of(Access.class, Backend.class, Entry.class,
			Outer.class, Own.class, Level.class, Key.class, Moment.class, Loss.class, Successor.class, Waking.class);

	private Takeover() {
	}

	/** Whether the claim finds a row in {@code lock_fence}. */
	enum Key {

		KNOWN_KEY, NEW_KEY

	}

	/** The holder stalls at the first such moment after {@link Step#STALL}. */
	enum Moment {

		AT_ONCE,

		/** A transaction has made its claim, or found one to rely on. */
		AT_BEGIN,

		/** Between a read and its write. */
		AT_READ,

		/** Between a write and the last check. */
		AT_WRITE,

		/** Between the last check and the commit, or right before a rollback. */
		AT_END

	}

	enum Loss {

		UNNOTICED, NOTICED

	}

	/** Where the successor claims. After a {@code once} method, it calls that method. */
	enum Successor {

		CLAIMS_AT_BEGIN, CLAIMS_AHEAD, CLAIMS_INSIDE

	}

	enum Waking {

		/** The holder continues after the successor has committed. */
		WAKES_LATE,

		/** It continues between the successor's read and its write. */
		WAKES_BETWEEN

	}

	enum Step {

		/** Appends in the open transaction or a new one. */
		WRITE,

		WRITE_NEW,

		/** A {@code REQUIRES_NEW} transaction runs {@link #WRITE_NEW}, then appends. */
		WRITE_DEEP,

		WRITE_NESTED,

		/** As {@link #WRITE_NESTED}, but also runs {@link #WRITE_NEW} and rolls back. */
		UNDO_NESTED,

		/** Waits for the transaction of a thread that shares the lease. */
		WRITE_THREAD,

		/** Such a thread appends, and commits after the last step under the lock. */
		FORK,

		/** Locks again and appends in the after-commit callback of a new transaction. */
		WRITE_CALLBACK,

		/**
		 * A transaction streams two rows: {@link #WRITE_NEW}, and {@link #WRITE_THREAD}.
		 */
		STREAM,

		/** A transaction runs a slow query, while another thread appends. */
		LONG_STATEMENT,

		/** Ignores the failures of the following writes. */
		CATCH,

		THROW, STALL

	}

	static Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> writes = List.of(Step.WRITE, Step.WRITE, Step.WRITE_NEW, Step.WRITE_NEW, Step.WRITE_DEEP,
				Step.WRITE_NESTED, Step.UNDO_NESTED, Step.WRITE_THREAD, Step.FORK, Step.WRITE_CALLBACK, Step.STREAM,
				Step.LONG_STATEMENT);
		List<Step> under = new ArrayList<>(ProgramFamily.draw(random, 3, writes));
		under.add(writes.get(random.nextInt(writes.size())));
		Program<Step> program = new Program<>(settings, List.of(), under, List.of());
		program = (random.nextInt(4) == 0) ? program.with(Moment.AT_END) : program;
		under.add(random.nextInt(under.size() + (program.has(Moment.AT_ONCE, Moment.AT_END) ? 1 : 0)), Step.STALL);
		if (random.nextInt(5) == 0) {
			under.add(0, Step.CATCH);
		}
		if (random.nextInt(8) == 0) {
			under.add(Step.THROW);
		}
		// Most applications have one transaction under the lock
		program = (random.nextInt(8) == 0) ? program.with(Outer.NOTHING).with(Own.REQUIRED) : program;
		return (random.nextInt(5) == 0) ? program.with(Access.JPA) : program;
	}

	/** Return a {@link Journal} program that enters its lock in the same way. */
	static Program<Journal.Step> frame(Program<Step> program) {
		List<Enum<?>> settings = new ArrayList<>(program.settings());
		settings.addAll(List.of(Mode.CORRECTNESS, Journal.Start.GRANTED));
		return new Program<>(settings, List.of(), List.of(Journal.Step.LOSE, Journal.Step.WRITE), List.of());
	}

	/** Return whether the critical section joins a transaction that has committed. */
	static boolean joinsCompleted(Program<Step> program) {
		return program.has(Outer.AFTER_COMMIT) && !program.has(Own.REQUIRES_NEW, Entry.ONCE);
	}

	static boolean isValid(Program<Step> program) {
		return Journal.isValid(frame(program)) && program.has(Outer.NOTHING, Outer.OUTER, Outer.AFTER_COMMIT)
				&& program.has(Own.UNDECLARED, Own.REQUIRED, Own.REQUIRES_NEW, Own.NESTED) && Stream
					.of(Collections.frequency(program.under(), Step.FORK) > 1,
							// These leases have claimed before the program begins
							program.has(Key.NEW_KEY) && program.has(Entry.WITH, Entry.LEADER, Entry.SENDER),
							// JPA has no savepoints, and never commits a callback's
							// writes
							Journal.usesJpa(frame(program))
									&& program.has(Step.WRITE_NESTED, Step.UNDO_NESTED, Step.WRITE_CALLBACK),
							// A receiver cannot acquire its sender's lock
							program.has(Entry.SENDER) && program.has(Step.WRITE_CALLBACK))
					.noneMatch(Boolean::booleanValue);
	}

}
