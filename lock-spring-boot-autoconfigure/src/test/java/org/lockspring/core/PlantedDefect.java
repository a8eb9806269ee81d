package org.lockspring.core;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A mistake in the engine that the simulation must find. Each replaces one snippet of the
 * source code by another. One with READER in its name is sought in runs with readers.
 */
enum PlantedDefect {

	SIGNAL_IS_IGNORED(453, "LockStateMachine", "if (this.state == State.WAITING && this.answers.isKnown()) {",
			"if (false) {"),

	DEADLINE_OF_A_LEASE_IS_NOT_MONITORED(1716, "HoldRenewal", "long end = now + held.remaining(now);",
			"long end = NEVER;"),

	DEADLINE_OF_A_CALLER_IS_NOT_MONITORED(1691, "LockStateMachine",
			"long deadline = this.answers.isKnown() ? this.queue.earliestDeadline() : NEVER;",
			"long deadline = NEVER;"),

	EXPIRED_ENTRY_IS_HANDED_OVER(62, "LockStateMachine, Validity", "if (held.remaining(this.now) <= 0) {",
			"if (false) {", "&& left > ttl - ttl / 3", ""),

	OLD_ENTRY_IS_HANDED_OVER(62, "Validity", "&& left > ttl - ttl / 3", ""),

	LATE_ANSWER_REVIVES_A_LEASE(1440, "HoldRenewal", "else if (held.remaining(now) > 0) {", "else {"),

	LATE_GRANT_IS_ACCEPTED(78, "LockStateMachine", "if (this.now >= end) {", "if (false) {"),

	UNANSWERED_HANDOVER_LEAVES_THE_OLD_ENTRY(11, "LockStateMachine", "releaseReplaced(request.replaced());", ""),

	UNANSWERED_REQUEST_LEAVES_AN_ENTRY(137, "LockStateMachine", "if (answered.failure() instanceof LockException) {",
			"if (false) {"),

	NO_ALLOWANCE_FOR_CLOCK_DRIFT(1716, "Validity", "return nanos - nanos / 100 - Duration.ofMillis(2).toNanos();",
			"return nanos;"),

	VALIDITY_BEGINS_WITH_THE_ANSWER(277, "LockStateMachine", "long end = sentAt + Validity.of(attempt.ttl());",
			"long end = this.now + Validity.of(attempt.ttl());"),

	RELEASE_IS_NOT_REPEATED(137, "Releases", "return gone != null && (gone", "return gone == null || (gone"),

	WITHDRAWAL_ENDS_TOO_EARLY(1, "Releases", "|| this.sentAt - this.since > this.attempt.ttl().toNanos());",
			"|| true);"),

	CALLER_IS_NEVER_REFUSED(1716, "LockStateMachine",
			"if (this.answers.isKnown() && this.now >= this.queue.earliestDeadline()) {", "if (false) {"),

	GRANT_OF_A_CANCELLED_CALLER_IS_FORGOTTEN(16, "LockStateMachine",
			"// The caller that the request was for has given up", "if (false)"),

	RENEWAL_OUTLIVES_THE_HANDOVER(890, "LockStateMachine",
			"else if (this.holdRenewal.isRenewing() || !handOver(held)) {", "else if (!handOver(held)) {"),

	EXTENSION_OVERTAKES_A_RENEWAL(137, "HoldRenewal", "if (ttl != null && this.renewals == 0) {", "if (ttl != null) {"),

	SHORTENED_ENTRY_COUNTS_AS_LONG(1716, "HoldRenewal",
			"change(held, ttl, Math.min(held.end(), now + Validity.of(ttl)));", ""),

	LOST_RENEWAL_IS_FORGOTTEN(5, "HoldRenewal", "this.shortestLost = shortest(request.ttl());", ""),

	LEASE_IS_NOT_RENEWED(106, "HoldRenewal", "renew(held, held.ttl(), false, now, effects);", ""),

	LEASE_IS_RENEWED_FOREVER(6, "HoldRenewal", "if (now < this.renewUntil) {", "if (true) {"),

	MIN_HOLD_IS_IGNORED(1691, "LockStateMachine", "if (keepUntil > this.now) {", "if (false) {"),

	KEPT_ENTRY_EXPIRES_BEFORE_ITS_RELEASE(106, "Releases",
			"Duration.ofNanos(left + Math.min(left / 100, MAX_DRIFT)).plus(KEPT_MARGIN)", "Duration.ofNanos(left)"),

	TOKEN_IS_SHARED(1716, "LockStateMachine", "if (held.attempt().mode() == LockMode.CORRECTNESS && ", "if (false && "),

	TOKEN_IS_USED_AFTER_A_LOSS(108, "LeaseLoss", "!this.stale && !isLost()", "!this.stale"),

	TOKEN_IS_USED_AFTER_A_REFUSAL(228, "LeaseLoss", "!this.doubted && !this.stale", "!this.doubted"),

	COUNTER_IS_ADVANCED_TOO_LITTLE(453, "TokenBatch", "ttl)).count());", "ttl)).count() - 1);", "+ entry.tokens() - 1",
			"+ entry.tokens()"),

	LATECOMER_GETS_A_TOKEN_OF_A_BATCH(13, "TokenBatch", "return time <= this.sentAt;", "return true;"),

	TOKEN_OF_A_BATCH_HAS_LESS_THAN_ITS_TTL(1716, "TokenBatch", "&& now <= this.until", ""),

	BATCH_OUTLIVES_A_SHORTER_TTL(1716, "HoldRenewal", "// The entry no longer ends when the unused tokens expect it to",
			"if (false)"),

	HOLDERS_OF_A_BATCH_SHARE_AN_OWNER(453, "LockStateMachine", "batch.next(), this.rules.newIdentity())",
			"batch.next(), held.attempt().owner())"),

	PROCESS_NEVER_YIELDS(50, "Fairness", "return this.limits.enabled() && (this.handOvers",
			"return false && (this.handOvers"),

	PROCESS_TAKES_THE_LOCK_BACK_AT_ONCE(50, "Fairness", "return (long) (pause * (1 + 2 * random) / 3);", "return 0;"),

	RELEASE_OF_AN_OLD_ENTRY_COUNTS_AS_BUSY(453, "LockStateMachine",
			"if (!this.repeated && (this.releasing || this.releases.isUnderWay())) {", "if (false) {"),

	NEXT_RENEWAL_COMES_AFTER_THE_END(106, "HoldRenewal", "Math.min(pause, Math.max(left / 2, MIN_RENEWAL_PAUSE))",
			"pause"),

	MAX_HOLD_IS_REPORTED_AGAIN(27, "HoldRenewal", "if (this.renewUntil > 0) {", "if (true) {"),

	FORMER_TTL_REPLACES_A_SHORTER_ONE(277, "HoldRenewal", "change(held, ttl, Math.min(",
			"change(held, held.ttl(), Math.min("),

	RELEASE_OVERTAKES_THE_REQUEST_TO_KEEP_THE_ENTRY(1691, "Releases", "removal.prolonging.add(removal.kept);", ""),

	VALIDITY_OF_A_RENEWAL_BEGINS_WITH_THE_ANSWER(1, "LockCoordinator", "new Event.Renewed(request, sentAt, found)",
			"new Event.Renewed(request, this.scheduler.now(), found)"),

	DRIVER_DOES_NOT_REPEAT_A_FAILED_RELEASE(137, "LockCoordinator", "boolean retry = failure != null &&",
			"boolean retry = false &&"),

	DRIVER_DOES_NOT_WITHDRAW_AFTER_A_LOST_ANSWER(277, "LockCoordinator", "backend(attempt).withdraw(attempt)",
			"CompletableFuture.completedFuture(true)"),

	HOLDER_IS_NOT_TOLD_OF_ITS_LOSS(1716, "LockCoordinator", "holding(lose.caller()).lose(lose.found(), executor);", ""),

	TIMER_IGNORES_AN_EARLIER_TIME(453, "LockTimer", "if (time < this.next) {",
			"if (this.next == NEVER && time < NEVER) {"),

	LATE_GRANT_OF_A_CANCELLED_CALLER_IS_KEPT(62, "Waiter", "else if (before == State.GRANTED) {", "else if (false) {"),

	USED_LEASE_HAS_NO_MIN_HOLD(1691, "HeldLease", "this.release.run(used,", "this.release.run(false,"),

	WRITER_CONTINUES_THE_ENTRY_OF_A_READER(-3, "Validity, Callers", "caller.request().shared() == attempt.shared()",
			"true", "if (!caller.request().shared()) {", "if (false) {"),

	FIRST_READER_RELEASES_FOR_ALL(-2, "Share", "this.readers.remove(reader) && this.readers.isEmpty()",
			"this.readers.remove(reader)"),

	READER_JOINS_A_RELEASED_ENTRY(-1, "Share", "return !this.readers.isEmpty() && ", "return "),

	READERS_JOIN_FOREVER(-50, "Share", "&& this.fairness.allowsHandOver(now)", ""),

	WRITER_DOES_NOT_HOLD_READERS_BACK(-50, "LockStateMachine",
			"this.reservation = new Reservation(first, this.name, this.rules.newIdentity());", "return;"),

	WRITER_THAT_IS_GONE_HOLDS_READERS_BACK(-28, "LockStateMachine", "if (end != null) {", "if (false) {"),

	LOST_READER_KEEPS_ITS_SHARE(-79, "LockStateMachine", "|| held.attempt().shared()) {", ") {"),

	INNER_SECTION_RELEASES_THE_LOCK(1691, "LeaseState", "seen.withHolders(seen.holders() + 1)", "seen");

	private final long seed;

	private final String types;

	private final String[] changes;

	/**
	 * Describe a defect.
	 * @param seed a run that reveals the defect. Trying that run first only saves time:
	 * if the simulation changes, take the new seed from the test's output
	 * @param types the simple names of the changed types, separated by commas
	 * @param changes snippets of the source code, each followed by its replacement
	 */
	PlantedDefect(long seed, String types, String... changes) {
		this.seed = seed;
		this.types = types;
		this.changes = changes;
	}

	long seed() {
		return this.seed;
	}

	List<String> types() {
		return List.of(this.types.split(", "));
	}

	/**
	 * Plant the defect.
	 * @param sources the source code of the {@link #types()}, which this method changes
	 */
	void plantIn(Map<Path, String> sources) {
		String source = String.join("", sources.values());
		for (int i = 0; i < this.changes.length; i += 2) {
			String snippet = this.changes[i];
			String replacement = this.changes[i + 1];
			int start = source.indexOf(snippet);
			if (start < 0 || source.indexOf(snippet, start + 1) >= 0) {
				throw new IllegalStateException(
						"%s has to contain the snippet of %s once: %s".formatted(this.types, this, snippet));
			}
			sources.replaceAll((file, text) -> text.replace(snippet, replacement));
		}
	}

}
