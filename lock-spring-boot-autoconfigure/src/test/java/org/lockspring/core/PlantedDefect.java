package org.lockspring.core;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A mistake in the engine that the simulation must find. Each replaces one snippet of the
 * source code by another. One with READER in its name is sought in runs with readers.
 */
enum PlantedDefect {

	SIGNAL_IS_IGNORED("LockStateMachine", "if (this.state == State.WAITING && this.answers.isKnown()) {",
			"if (false) {"),

	DEADLINE_OF_A_LEASE_IS_NOT_MONITORED("HoldRenewal", "long end = now + held.remaining(now);", "long end = NEVER;"),

	DEADLINE_OF_A_CALLER_IS_NOT_MONITORED("LockStateMachine",
			"long deadline = this.answers.isKnown() ? this.queue.earliestDeadline() : NEVER;",
			"long deadline = NEVER;"),

	EXPIRED_ENTRY_IS_HANDED_OVER("LockStateMachine, Validity", "if (held.remaining(this.now) <= 0) {", "if (false) {",
			"&& left > ttl - ttl / 3", ""),

	OLD_ENTRY_IS_HANDED_OVER("Validity", "&& left > ttl - ttl / 3", ""),

	LATE_ANSWER_REVIVES_A_LEASE("HoldRenewal", "else if (held.remaining(now) > 0) {", "else {"),

	LATE_GRANT_IS_ACCEPTED("LockStateMachine", "if (this.now >= end) {", "if (false) {"),

	UNANSWERED_HANDOVER_LEAVES_THE_OLD_ENTRY("LockStateMachine", "releaseReplaced(request.replaced());", ""),

	UNANSWERED_REQUEST_LEAVES_AN_ENTRY("LockStateMachine", "if (answered.failure() instanceof LockException) {",
			"if (false) {"),

	NO_ALLOWANCE_FOR_CLOCK_DRIFT("Validity", "return nanos - nanos / 100 - Duration.ofMillis(2).toNanos();",
			"return nanos;"),

	VALIDITY_BEGINS_WITH_THE_ANSWER("LockStateMachine", "long end = sentAt + Validity.of(attempt.ttl());",
			"long end = this.now + Validity.of(attempt.ttl());"),

	RELEASE_IS_NOT_REPEATED("Releases", "return gone != null && (gone", "return gone == null || (gone"),

	WITHDRAWAL_ENDS_TOO_EARLY("Releases", "|| this.sentAt - this.since > this.attempt.ttl().toNanos());", "|| true);"),

	CALLER_IS_NEVER_REFUSED("LockStateMachine",
			"if (this.answers.isKnown() && this.now >= this.queue.earliestDeadline()) {", "if (false) {"),

	GRANT_OF_A_CANCELLED_CALLER_IS_FORGOTTEN("LockStateMachine", "// The caller that the request was for has given up",
			"if (false)"),

	RENEWAL_OUTLIVES_THE_HANDOVER("LockStateMachine", "else if (this.holdRenewal.isRenewing() || !handOver(held)) {",
			"else if (!handOver(held)) {"),

	EXTENSION_OVERTAKES_A_RENEWAL("HoldRenewal", "if (ttl != null && this.renewals == 0) {", "if (ttl != null) {"),

	SHORTENED_ENTRY_COUNTS_AS_LONG("HoldRenewal", "change(held, ttl, Math.min(held.end(), now + Validity.of(ttl)));",
			""),

	LOST_RENEWAL_IS_FORGOTTEN("HoldRenewal", "this.shortestLost = shortest(request.ttl());", ""),

	LEASE_IS_NOT_RENEWED("HoldRenewal", "renew(held, held.ttl(), false, now, effects);", ""),

	LEASE_IS_RENEWED_FOREVER("HoldRenewal", "if (now < this.renewUntil) {", "if (true) {"),

	MIN_HOLD_IS_IGNORED("LockStateMachine", "if (keepUntil > this.now) {", "if (false) {"),

	KEPT_ENTRY_EXPIRES_BEFORE_ITS_RELEASE("Releases",
			"Duration.ofNanos(left + Math.min(left / 100, MAX_DRIFT)).plus(KEPT_MARGIN)", "Duration.ofNanos(left)"),

	TOKEN_IS_SHARED("LockStateMachine", "if (held.attempt().mode() == LockMode.CORRECTNESS && ", "if (false && "),

	TOKEN_IS_USED_AFTER_A_LOSS("LeaseLoss", "!this.stale && !isLost()", "!this.stale"),

	TOKEN_IS_USED_AFTER_A_REFUSAL("LeaseLoss", "!this.doubted && !this.stale", "!this.doubted"),

	COUNTER_IS_ADVANCED_TOO_LITTLE("TokenBatch", "ttl)).count());", "ttl)).count() - 1);", "+ entry.tokens() - 1",
			"+ entry.tokens()"),

	LATECOMER_GETS_A_TOKEN_OF_A_BATCH("TokenBatch", "return time <= this.sentAt;", "return true;"),

	TOKEN_OF_A_BATCH_HAS_LESS_THAN_ITS_TTL("TokenBatch", "&& now <= this.until", ""),

	BATCH_OUTLIVES_A_SHORTER_TTL("HoldRenewal", "// The entry no longer ends when the unused tokens expect it to",
			"if (false)"),

	HOLDERS_OF_A_BATCH_SHARE_AN_OWNER("LockStateMachine", "batch.next(), this.rules.newIdentity())",
			"batch.next(), held.attempt().owner())"),

	PROCESS_NEVER_YIELDS("Fairness", "return this.limits.enabled() && (this.handOvers",
			"return false && (this.handOvers"),

	PROCESS_TAKES_THE_LOCK_BACK_AT_ONCE("Fairness", "return (long) (pause * (1 + 2 * random) / 3);", "return 0;"),

	RELEASE_OF_AN_OLD_ENTRY_COUNTS_AS_BUSY("LockStateMachine",
			"if (!this.repeated && (this.releasing || this.releases.isUnderWay())) {", "if (false) {"),

	NEXT_RENEWAL_COMES_AFTER_THE_END("HoldRenewal", "Math.min(pause, Math.max(left / 2, MIN_RENEWAL_PAUSE))", "pause"),

	MAX_HOLD_IS_REPORTED_AGAIN("HoldRenewal", "if (this.renewUntil > 0) {", "if (true) {"),

	FORMER_TTL_REPLACES_A_SHORTER_ONE("HoldRenewal", "change(held, ttl, Math.min(",
			"change(held, held.ttl(), Math.min("),

	RELEASE_OVERTAKES_THE_REQUEST_TO_KEEP_THE_ENTRY("Releases", "removal.prolonging.add(removal.kept);", ""),

	VALIDITY_OF_A_RENEWAL_BEGINS_WITH_THE_ANSWER("LockCoordinator", "new Event.Renewed(request, sentAt, found)",
			"new Event.Renewed(request, this.scheduler.now(), found)"),

	DRIVER_DOES_NOT_REPEAT_A_FAILED_RELEASE("LockCoordinator", "boolean retry = failure != null &&",
			"boolean retry = false &&"),

	DRIVER_DOES_NOT_WITHDRAW_AFTER_A_LOST_ANSWER("LockCoordinator", "backend(attempt).withdraw(attempt)",
			"CompletableFuture.completedFuture(true)"),

	HOLDER_IS_NOT_TOLD_OF_ITS_LOSS("LockCoordinator", "holding(lose.caller()).lose(lose.found(), executor);", ""),

	TIMER_IGNORES_AN_EARLIER_TIME("LockTimer", "if (time < this.next) {", "if (this.next == NEVER && time < NEVER) {"),

	LATE_GRANT_OF_A_CANCELLED_CALLER_IS_KEPT("Waiter", "else if (before == State.GRANTED) {", "else if (false) {"),

	USED_LEASE_HAS_NO_MIN_HOLD("HeldLease", "this.release.run(used,", "this.release.run(false,"),

	WRITER_CONTINUES_THE_ENTRY_OF_A_READER("Validity, Callers", "caller.request().shared() == attempt.shared()", "true",
			"if (!caller.request().shared()) {", "if (false) {"),

	FIRST_READER_RELEASES_FOR_ALL("Share", "this.readers.remove(reader) && this.readers.isEmpty()",
			"this.readers.remove(reader)"),

	READER_JOINS_A_RELEASED_ENTRY("Share", "return !this.readers.isEmpty() && ", "return "),

	READERS_JOIN_FOREVER("Share", "&& this.fairness.allowsHandOver(now)", ""),

	WRITER_DOES_NOT_HOLD_READERS_BACK("LockStateMachine",
			"this.reservation = new Reservation(first, this.name, this.rules.newIdentity());", "return;"),

	WRITER_THAT_IS_GONE_HOLDS_READERS_BACK("LockStateMachine", "if (end != null) {", "if (false) {"),

	LOST_READER_KEEPS_ITS_SHARE("LockStateMachine", "|| held.attempt().shared()) {", ") {"),

	INNER_SECTION_RELEASES_THE_LOCK("LeaseState", "seen.withHolders(seen.holders() + 1)", "seen");

	private final String types;

	private final String[] changes;

	/**
	 * Describe a defect.
	 * @param types the simple names of the changed types, separated by commas
	 * @param changes snippets of the source code, each followed by its replacement
	 */
	PlantedDefect(String types, String... changes) {
		this.types = types;
		this.changes = changes;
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
