package org.lockspring.laws;

import java.util.List;
import java.util.Random;
import java.util.Set;

import javax.sql.DataSource;

import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.laws.Borrower.Rival;
import org.lockspring.laws.Borrower.Step;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Runs {@link Borrower} programs, and checks that no acknowledged commit is lost.
 *
 * @param applications the family whose applications it uses, and which closes them
 */
record BorrowerPrograms(Database database, TakeoverPrograms applications) implements ProgramFamily<Step> {

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return Borrower.DIMENSIONS;
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		return Borrower.generate(settings, random);
	}

	@Override
	public boolean isValid(Program<Step> program) {
		return Borrower.isValid(program);
	}

	@Override
	public Verdict check(Program<Step> program) {
		JournalRival other = this.applications.rival(program.get(Backend.class));
		JournalInstance holder = this.applications.holder(program.get(Backend.class), program.has(Access.JPA));
		return new Refusals(holder.context, other.instance().context).check(Set.of(),
				() -> run(program, holder, other));
	}

	private static Verdict run(Program<Step> program, JournalInstance holder, JournalRival other) {
		other.reset();
		// A method claims ahead once it has had a borrower, and this is another method
		// now
		Object planner = ReflectionTestUtils.getField(holder.get(TransactionFence.class), "planner");
		((Set<?>) ReflectionTestUtils.getField(planner, "shared")).clear();
		BorrowerRival rival;
		BorrowerRun run;
		try (JournalEntry entry = new JournalEntry(Borrower.frame(program), holder)) {
			if (program.has(Takeover.Key.NEW_KEY)) {
				new JdbcTemplate(other.instance().get(DataSource.class)).execute("DELETE FROM lock_fence");
			}
			rival = new BorrowerRival(program, other);
			run = new BorrowerRun(program, holder, rival, other);
			run.run(entry);
		}
		rival.finish();
		return verdict(program, run, rival, other.journals().get(0));
	}

	private static Verdict verdict(Program<Step> program, BorrowerRun run, BorrowerRival rival, String journal) {
		String detail = "stored '%s'; holder: %s; rival: %s".formatted(journal, run, rival);
		if (!run.acknowledged.stream().allMatch(journal::contains)) {
			return Verdict.violates("serial order: a borrower's commit is lost", detail);
		}
		if (rival.acknowledged && program.has(Rival.NEXT_CALLER) && !rival.read.equals(journal)) {
			return Verdict.violates("serial order: the next caller misses a commit", detail);
		}
		if (rival.acknowledged && !program.has(Rival.NEXT_CALLER) && !journal.contains(BorrowerRival.DIGIT)) {
			return Verdict.violates("serial order: the rival's commit is lost", detail);
		}
		if ((isLoss(run.failure) && !journal.replace(BorrowerRival.DIGIT, "").isEmpty()) || run.failed.entrySet()
			.stream()
			.anyMatch((write) -> journal.contains(write.getKey()) && isRefusal(write.getValue()))) {
			return Verdict.violates("honest outcome", detail);
		}
		boolean disturbed = rival.read != null && !program.has(Rival.NEXT_CALLER);
		if (!disturbed && !run.failed.isEmpty()) {
			return Verdict.violates("progress", detail);
		}
		return Verdict
			.holds("borrowers %s, rival %s".formatted(outcome(run), rival.acknowledged ? "committed" : "not"));
	}

	private static String outcome(BorrowerRun run) {
		if (run.failed.isEmpty()) {
			return run.acknowledged.isEmpty() ? "unacknowledged" : "committed";
		}
		return run.failed.values().stream().anyMatch(BorrowerPrograms::isUnknown) ? "unknown" : "refused";
	}

	private static boolean isUnknown(RuntimeException failure) {
		return BorrowerRun.reports(failure, LockOutcomeUnknownException.class);
	}

	private static boolean isLoss(RuntimeException failure) {
		return (failure instanceof LockLostException || failure instanceof StaleFencingTokenException)
				&& !isUnknown(failure);
	}

	private static boolean isRefusal(RuntimeException failure) {
		return isLoss(failure) || (failure instanceof ConcurrencyFailureException && !isUnknown(failure));
	}

	@Override
	public void close() {
	}

	@Override
	public String toString() {
		return "borrowers on " + this.database;
	}

}
