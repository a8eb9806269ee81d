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
import org.lockspring.laws.Takeover.Waking;

/**
 * The language of programs whose first transaction lends its claim to others, and may
 * fail. They enter the lock like {@link Journal} programs. The borrowers and one rival
 * append to the same journal, and the program goes on if a step fails.
 */
final class Borrower {

	static final List<Class<? extends Enum<?>>> DIMENSIONS = List.of(Rival.class, Access.class, Backend.class,
			Entry.class, Outer.class, Own.class, Level.class, Takeover.Key.class, Pause.class, Waking.class);

	private Borrower() {
	}

	/** The rival that acts at {@link Step#RIVAL}. */
	enum Rival {

		/** Takes a snapshot there, and locks in that transaction after the program. */
		NEXT_CALLER,

		/** Appends there, under a lease that the store lost before the program began. */
		OLDER_HOLDER,

		/**
		 * Reads at the next {@link Pause}, in which the lender's connection breaks and
		 * the store loses the lock.
		 */
		SUCCESSOR

	}

	enum Pause {

		/** After a borrower's last check, or after the write of its callback. */
		BEFORE_COMMIT,

		BEFORE_WRITE

	}

	enum Step {

		/** The first transaction reads the value that the borrowers append to. */
		READ,

		WRITE_NEW,

		/** Waits for the transaction of a task. */
		WRITE_TASK,

		/** Submits a task that runs after the first transaction has ended. */
		WRITE_LATER,

		/** Appends in the after-commit callback of a new transaction. */
		WRITE_CALLBACK,

		/** The database rolls the first transaction back, after an error or deadlock. */
		FAIL,

		/** The first transaction rolls back with SQL. */
		ROLLBACK,

		/** The server closes the first transaction's connection. */
		BREAK,

		THROW, RIVAL

	}

	static Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> writes = List.of(Step.WRITE_NEW, Step.WRITE_NEW, Step.WRITE_TASK, Step.WRITE_TASK, Step.WRITE_LATER,
				Step.WRITE_CALLBACK);
		List<Step> under = new ArrayList<>(ProgramFamily.draw(random, 1, writes));
		under.add(writes.get(random.nextInt(writes.size())));
		under.add((random.nextInt(4) > 0) ? 0 : random.nextInt(under.size()), Step.RIVAL);
		// An older holder needs a gap in the claim, and a successor makes its own
		if (settings.contains(Rival.OLDER_HOLDER) || random.nextInt(4) == 0) {
			under.add(random.nextInt(under.size() + (settings.contains(Rival.NEXT_CALLER) ? 1 : 0)),
					List.of(Step.FAIL, Step.FAIL, Step.ROLLBACK, Step.BREAK).get(random.nextInt(4)));
		}
		if (random.nextInt(4) > 0) {
			under.add(0, Step.READ);
		}
		if (random.nextBoolean()) {
			under.add(Step.THROW);
		}
		Program<Step> program = new Program<>(settings, List.of(), under, List.of());
		return program.has(Rival.SUCCESSOR) ? program : program.with(Pause.BEFORE_COMMIT).with(Waking.WAKES_LATE);
	}

	/** Return a {@link Journal} program that enters its lock in the same way. */
	static Program<Journal.Step> frame(Program<Step> program) {
		List<Enum<?>> settings = new ArrayList<>(program.settings());
		settings.addAll(List.of(Mode.CORRECTNESS, Journal.Start.GRANTED));
		return new Program<>(settings, List.of(), List.of(Journal.Step.LOSE, Journal.Step.WRITE), List.of());
	}

	static boolean isValid(Program<Step> program) {
		return Journal.isValid(frame(program)) && program.has(Outer.NOTHING, Outer.OUTER)
				&& program.has(Own.UNDECLARED, Own.REQUIRED) && Collections.frequency(program.under(), Step.RIVAL) == 1
				&& Stream.of(
						// These leases have claimed before an older holder could
						program.has(Entry.WITH, Entry.LEADER, Entry.SENDER),
						// The lender's read would lock the row that its borrowers write
						program.has(Level.SERIALIZABLE), program.has(Access.OPEN_IN_VIEW),
						// JPA never commits a callback's writes
						program.has(Access.JPA) && program.has(Step.WRITE_CALLBACK))
					.noneMatch(Boolean::booleanValue);
	}

}
