package org.lockspring.core;

/**
 * A mistake in the engine that the simulation must find. Each replaces one snippet of the
 * source code by another. One with READER in its name is sought in runs with readers.
 */
enum PlantedDefect {

	SIGNAL_IS_IGNORED(LockLine.class, "if (this.state == State.WAITING && this.answered) {", "if (false) {"),

	DEADLINE_OF_A_LEASE_IS_NOT_MONITORED(LockLine.class, "time = Math.min(time, this.now + held.remaining(this.now));",
			""),

	DEADLINE_OF_A_CALLER_IS_NOT_MONITORED(LockLine.class, "long time = this.answered ? this.earliestDeadline : NEVER;",
			"long time = NEVER;"),

	EXPIRED_ENTRY_IS_HANDED_OVER(LockLine.class, "if (held.remaining(this.now) <= 0) {", "if (false) {",
			"&& left > ttl - ttl / 3", ""),

	OLD_ENTRY_IS_HANDED_OVER(LockLine.class, "&& left > ttl - ttl / 3", ""),

	LATE_ANSWER_REVIVES_A_LEASE(LockLine.class, "else if (held.remaining(this.now) > 0) {", "else {"),

	LATE_GRANT_IS_ACCEPTED(LockLine.class, "if (this.now >= end) {", "if (false) {"),

	UNANSWERED_HANDOVER_LEAVES_THE_OLD_ENTRY(LockLine.class, "releaseReplaced(request.replaced());", ""),

	UNANSWERED_REQUEST_LEAVES_AN_ENTRY(LockLine.class, "if (answered.failure() instanceof LockException) {",
			"if (false) {"),

	NO_ALLOWANCE_FOR_CLOCK_DRIFT(LockLine.class, "return nanos - nanos / 100 - Duration.ofMillis(2).toNanos();",
			"return nanos;"),

	VALIDITY_BEGINS_WITH_THE_ANSWER(LockLine.class, "long end = sentAt + validity(attempt.ttl());",
			"long end = this.now + validity(attempt.ttl());"),

	RELEASE_IS_NOT_REPEATED(LockLine.class, "return gone != null && (gone", "return gone == null || (gone"),

	WITHDRAWAL_ENDS_TOO_EARLY(LockLine.class, "|| this.sentAt - this.since > this.attempt.ttl().toNanos());",
			"|| true);"),

	CALLER_IS_NEVER_REFUSED(LockLine.class, "if (this.answered && this.now >= this.earliestDeadline) {",
			"if (false) {"),

	GRANT_OF_A_CANCELLED_CALLER_IS_FORGOTTEN(LockLine.class, "// The caller that the request was for has given up",
			"if (false)"),

	RENEWAL_OUTLIVES_THE_HANDOVER(LockLine.class,
			"else if (this.renewals > 0 || this.shortestLost != null || !handOver(held)) {",
			"else if (!handOver(held)) {"),

	EXTENSION_OVERTAKES_A_RENEWAL(LockLine.class, "if (ttl != null && this.renewals == 0) {", "if (ttl != null) {"),

	SHORTENED_ENTRY_COUNTS_AS_LONG(LockLine.class,
			"this.hold = held.renewed(ttl, Math.min(held.end(), this.now + validity(ttl)));", ""),

	LOST_RENEWAL_IS_FORGOTTEN(LockLine.class, "this.shortestLost = shortest(request.ttl());", ""),

	LEASE_IS_NOT_RENEWED(LockLine.class, "renew(held, held.ttl(), false);", ""),

	LEASE_IS_RENEWED_FOREVER(LockLine.class, "if (this.now < this.renewUntil) {", "if (true) {"),

	MIN_HOLD_IS_IGNORED(LockLine.class, "if (keepUntil > this.now) {", "if (false) {"),

	KEPT_ENTRY_EXPIRES_BEFORE_ITS_RELEASE(LockLine.class, "Duration.ofNanos(left + left / 100).plus(KEPT_MARGIN)",
			"Duration.ofNanos(left)"),

	TOKEN_IS_SHARED(LockLine.class, "if (held.attempt().mode() == LockMode.CORRECTNESS && ", "if (false && "),

	TOKEN_IS_USED_AFTER_A_LOSS(LeaseLoss.class, "!this.stale && !isLost()", "!this.stale"),

	TOKEN_IS_USED_AFTER_A_REFUSAL(LeaseLoss.class, "!this.doubted && !this.stale", "!this.doubted"),

	COUNTER_IS_ADVANCED_TOO_LITTLE(TokenBatch.class, "ttl)).count());", "ttl)).count() - 1);", "+ entry.tokens() - 1",
			"+ entry.tokens()"),

	LATECOMER_GETS_A_TOKEN_OF_A_BATCH(TokenBatch.class, "return time <= this.sentAt;", "return true;"),

	TOKEN_OF_A_BATCH_HAS_LESS_THAN_ITS_TTL(TokenBatch.class, "&& now <= this.until", ""),

	BATCH_OUTLIVES_A_SHORTER_TTL(LockLine.class, "this.since, end, null);", "this.since, end, this.unused);"),

	HOLDERS_OF_A_BATCH_SHARE_AN_OWNER(LockLine.class, "batch.next(), this.rules.owners().get())",
			"batch.next(), held.attempt().owner())"),

	PROCESS_NEVER_YIELDS(Fairness.class, "return this.limits.enabled() && (this.handOvers",
			"return false && (this.handOvers"),

	PROCESS_TAKES_THE_LOCK_BACK_AT_ONCE(Fairness.class, "return (long) (pause * (1 + 2 * random) / 3);", "return 0;"),

	RELEASE_OF_AN_OLD_ENTRY_COUNTS_AS_BUSY(LockLine.class,
			"if (!this.repeated && (this.releasing || hasSentRelease())) {", "if (false) {"),

	NEXT_RENEWAL_COMES_AFTER_THE_END(LockLine.class, "Math.min(pause, Math.max(left / 2, MIN_RENEWAL_PAUSE))", "pause"),

	MAX_HOLD_IS_REPORTED_AGAIN(LockLine.class, "if (this.renewUntil > 0) {", "if (true) {"),

	FORMER_TTL_REPLACES_A_SHORTER_ONE(LockLine.class, "held.renewed(ttl, Math.min(",
			"held.renewed(held.ttl(), Math.min("),

	RELEASE_OVERTAKES_THE_REQUEST_TO_KEEP_THE_ENTRY(LockLine.class, "removal.prolonging.add(removal.kept);", ""),

	VALIDITY_OF_A_RENEWAL_BEGINS_WITH_THE_ANSWER(LockLines.class, "new Event.Renewed(request, sentAt, found)",
			"new Event.Renewed(request, this.scheduler.now(), found)"),

	DRIVER_DOES_NOT_REPEAT_A_FAILED_RELEASE(LockLines.class, "boolean retry = failure != null &&",
			"boolean retry = false &&"),

	DRIVER_DOES_NOT_WITHDRAW_AFTER_A_LOST_ANSWER(LockLines.class, "backend(attempt).withdraw(attempt)",
			"CompletableFuture.completedFuture(true)"),

	HOLDER_IS_NOT_TOLD_OF_ITS_LOSS(LockLines.class, "holding(lose.caller()).lose(lose.found(), executor);", ""),

	TIMER_IGNORES_AN_EARLIER_TIME(LockTimer.class, "if (time < this.next) {",
			"if (this.next == NEVER && time < NEVER) {"),

	LATE_GRANT_OF_A_CANCELLED_CALLER_IS_KEPT(Waiter.class, "else if (before == State.GRANTED) {", "else if (false) {"),

	USED_LEASE_HAS_NO_MIN_HOLD(HeldLease.class, "this.release.run(used,", "this.release.run(false,"),

	WRITER_CONTINUES_THE_ENTRY_OF_A_READER(LockLine.class, "caller.request().shared() == attempt.shared()", "true",
			"if (!caller.request().shared()) {", "if (false) {"),

	FIRST_READER_RELEASES_FOR_ALL(Share.class, "this.readers.remove(reader) && this.readers.isEmpty()",
			"this.readers.remove(reader)"),

	READER_JOINS_A_RELEASED_ENTRY(Share.class, "return !this.readers.isEmpty() && ", "return "),

	READERS_JOIN_FOREVER(Share.class, "&& this.fairness.allowsHandOver(now)", ""),

	WRITER_DOES_NOT_HOLD_READERS_BACK(LockLine.class,
			"this.reservation = new Reservation(first, this.name, this.rules.owners().get());", "return;"),

	WRITER_THAT_IS_GONE_HOLDS_READERS_BACK(LockLine.class, "if (end != null) {", "if (false) {"),

	LOST_READER_KEEPS_ITS_SHARE(LockLine.class, "|| held.attempt().shared()) {", ") {"),

	INNER_SECTION_RELEASES_THE_LOCK(HeldLease.class, "(count > 0) ? count + 1 : count", "count");

	private final Class<?> type;

	private final String[] changes;

	/**
	 * Describe a defect.
	 * @param changes snippets of the source code, each followed by its replacement
	 */
	PlantedDefect(Class<?> type, String... changes) {
		this.type = type;
		this.changes = changes;
	}

	Class<?> type() {
		return this.type;
	}

	/**
	 * Plant the defect.
	 * @param source the source code of {@link #type()}
	 * @return the source code with the defect
	 */
	String plantIn(String source) {
		String changed = source;
		for (int i = 0; i < this.changes.length; i += 2) {
			String snippet = this.changes[i];
			int start = source.indexOf(snippet);
			if (start < 0 || source.indexOf(snippet, start + 1) >= 0) {
				throw new IllegalStateException(
						"%s has to contain the snippet of %s once: %s".formatted(this.type, this, snippet));
			}
			changed = changed.replace(snippet, this.changes[i + 1]);
		}
		return changed;
	}

}
