package org.lockspring.upgrade;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.lockspring.upgrade.SmallProgram.Call;
import org.lockspring.upgrade.SmallProgram.Lock;
import org.lockspring.upgrade.SmallProgram.Option;
import org.lockspring.upgrade.SmallProgram.Outcome;

/**
 * One step of a program in which a release and a later library let the application see
 * different facts. Step 0 is the start, the calls follow, and then the restart.
 *
 * @param released the steps on each release
 * @param later the steps on the later library
 */
record Difference(SmallProgram program, Release release, int step, Map<Release, List<Map<String, String>>> released,
		List<Map<String, String>> later) {

	private static final String REFUSALS = "null|LockNotAcquiredException|WorkAlreadyDoneException";

	/** Compare two runs, up to the first step after which their states differ. */
	static List<Difference> between(SmallProgram program, Release release,
			Map<Release, List<Map<String, String>>> released, List<Map<String, String>> later) {
		List<Difference> differences = new ArrayList<>();
		boolean diverged = false;
		for (int step = 0; step < later.size(); step++) {
			Difference difference = new Difference(program, release, step, released, later);
			// The restart does not depend on the calls
			if (!difference.facts().isEmpty() && (!diverged || step > program.calls().size())) {
				differences.add(difference);
				diverged = difference.changesState();
			}
		}
		return differences;
	}

	private Map<String, String> before() {
		return this.released.get(this.release).get(this.step);
	}

	private Map<String, String> now() {
		return this.later.get(this.step);
	}

	/** Return the names of the facts that differ. */
	Set<String> facts() {
		Set<String> facts = new TreeSet<>(before().keySet());
		facts.addAll(now().keySet());
		facts.removeIf((fact) -> Objects.equals(before().get(fact), now().get(fact)));
		return facts;
	}

	/** Return a fact that differs, with "more" or "less" in front of a count. */
	String change(String fact) {
		if (fact.matches("start|result|row .*|cache|tenant")) {
			return fact;
		}
		int growth = Integer.parseInt(now().getOrDefault(fact, "0"))
				- Integer.parseInt(before().getOrDefault(fact, "0"));
		return ((growth > 0) ? "more " : "less ") + fact;
	}

	boolean isOnly(String pattern) {
		return facts().stream().allMatch((fact) -> fact.matches(pattern));
	}

	/** Return the call of this step; an ordinary one for a start. */
	Call call() {
		return (this.step > 0 && this.step <= this.program.calls().size()) ? this.program.calls().get(this.step - 1)
				: new Call(Outcome.DONE, false);
	}

	boolean is(Outcome... outcomes) {
		return List.of(outcomes).contains(call().outcome());
	}

	boolean has(Option option) {
		return this.program.has(option);
	}

	/** Return whether advice has rejected an earlier call or attempt. */
	boolean hasRejectedBefore() {
		return this.program.calls()
			.stream()
			.limit(has(Option.CORE_RETRY) ? this.step : Math.max(0, this.step - 1))
			.anyMatch((call) -> call.outcome() == Outcome.DENIED || call.outcome() == Outcome.INVALID);
	}

	/** Return whether a retry around the lock meets the run of its own first attempt. */
	boolean repeatsSingleRun() {
		return this.program.lock() == Lock.AT_MOST_ONCE && has(Option.CORE_RETRY) && isNow("method", "1")
				&& isNow("result", REFUSALS);
	}

	boolean was(String fact, String pattern) {
		return before().getOrDefault(fact, "0").matches(pattern);
	}

	boolean isNow(String fact, String pattern) {
		return now().getOrDefault(fact, "0").matches(pattern);
	}

	String now(String fact) {
		return now().get(fact);
	}

	boolean wasRefused() {
		return was("method", "0") && was("result", REFUSALS);
	}

	/** Return whether the caller learns of a refusal, and no mail is sent. */
	boolean isRefused() {
		return isNow("method", "0") && isNow("result", REFUSALS) && hasNo("success mail");
	}

	/** Return whether the call, or its retry, may have been refused behind advice. */
	boolean isRefusedLate() {
		return this.program.hasOuterAdvice() && (isRefused() || repeatsSingleRun()
				|| (this.program.isOnce() && call().outcome() == Outcome.OVERTAKEN));
	}

	boolean hasNo(String prefix) {
		return now().keySet().stream().allMatch((fact) -> !fact.startsWith(prefix) || isNow(fact, "0"));
	}

	boolean hasRunBefore() {
		return this.later.stream().limit(this.step).anyMatch((seen) -> !seen.getOrDefault("method", "0").equals("0"));
	}

	boolean storesNothing() {
		Map<String, String> previous = this.later.get(this.step - 1);
		return now().keySet()
			.stream()
			.filter((fact) -> fact.startsWith("row"))
			.allMatch((row) -> now().get(row).equals(previous.getOrDefault(row, "100~pin")));
	}

	/** Return whether the fourth release agrees, or has reached another state before. */
	boolean isAsOnFourth(String fact) {
		return IntStream.range(0, this.step).anyMatch((earlier) -> against(Release.FOURTH, earlier).changesState())
				|| !against(Release.FOURTH, this.step).facts().contains(fact);
	}

	private Difference against(Release other, int at) {
		return new Difference(this.program, other, at, this.released, this.later);
	}

	private boolean changesState() {
		return facts().stream().anyMatch((fact) -> fact.matches("start|row .*|cache|method"));
	}

	/** The third release does not authorize a call that it refuses. */
	boolean isAsOnThird() {
		return against(Release.THIRD, this.step).isOnly(".*authorization");
	}

	@Override
	public String toString() {
		return "%s%n    step %d (%s), %s -> now: %s".formatted(this.program, this.step, call(), this.release,
				facts().stream()
					.map((fact) -> "%s %s -> %s".formatted(fact, before().getOrDefault(fact, "0"),
							now().getOrDefault(fact, "0")))
					.collect(Collectors.joining(", ")));
	}

}
