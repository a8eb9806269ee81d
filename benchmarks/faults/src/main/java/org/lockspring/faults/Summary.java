package org.lockspring.faults;

import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Kind;
import org.lockspring.faults.matrix.Result;

/**
 * What a campaign has shown, and what it has not.
 *
 * @param progress the runs
 * @param modelCaught whether the control in the Redlock model was caught
 * @param complete whether the campaign ended without an error
 */
record Summary(Progress progress, boolean modelCaught, boolean complete) {

	boolean isPassed() {
		return this.complete && this.modelCaught && isChecked()
				&& this.progress.results().stream().allMatch(Result::isExpected);
	}

	private boolean isChecked() {
		return !this.progress.results().isEmpty() && this.progress.unchecked().isEmpty();
	}

	/** The planned runs that prove nothing, in Markdown. */
	String gaps() {
		List<Cell> empty = this.progress.results()
			.stream()
			.filter((result) -> !Progress.isMeaningful(result))
			.map(Result::cell)
			.toList();
		return section("Planned, but not run", notRun())
				+ section("Undecided (not caught, but with attempts left)", undecided())
				+ section("Run without a successful operation or without a fault that hit", empty);
	}

	private static String section(String title, List<Cell> cells) {
		return cells.isEmpty() ? "" : title + ":\n\n" + RunNames.list(cells) + "\n";
	}

	String line(Budget budget, long seed) {
		int runs = this.progress.results().size();
		String violations = of(Kind.CORRECTNESS).anyMatch(Progress::isMeaningful)
				? of(Kind.CORRECTNESS).mapToInt((result) -> result.broken().size()).sum() + " violations"
				: "no promise checked";
		long caught = of(Kind.CONTROL).filter(Result::isExpected).count() + (this.modelCaught ? 1 : 0);
		return ("Faults: %d of %d planned runs (%d not run, %d undecided), %d operations, %d faults, %d refused writes, "
				+ "%s, %d of %d tried controls caught, %s, seed %d%s%s")
			.formatted(runs, runs + this.progress.pending().size(), notRun().size(), undecided().size(),
					sum(Result::operations), sum(Result::faults), sum(Result::refused), violations, caught,
					of(Kind.CONTROL).count() + undecided().size() + 1, budget, seed,
					isChecked() ? "" : ", NOTHING CHECKED for " + this.progress.unchecked(),
					this.complete ? "" : ", NOT COMPLETE");
	}

	private List<Cell> notRun() {
		return this.progress.pending().stream().filter((cell) -> this.progress.attempts(cell) == 0).toList();
	}

	private List<Cell> undecided() {
		return this.progress.pending().stream().filter((cell) -> this.progress.attempts(cell) > 0).toList();
	}

	private long sum(ToIntFunction<Result> value) {
		return this.progress.results().stream().mapToLong(value::applyAsInt).sum();
	}

	private Stream<Result> of(Kind kind) {
		return this.progress.results().stream().filter((result) -> result.cell().kind() == kind);
	}

}
