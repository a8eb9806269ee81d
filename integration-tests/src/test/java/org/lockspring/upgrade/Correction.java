package org.lockspring.upgrade;

import java.util.function.Predicate;
import java.util.stream.Stream;

import org.lockspring.upgrade.SmallProgram.Data;
import org.lockspring.upgrade.SmallProgram.Entry;
import org.lockspring.upgrade.SmallProgram.Holder;
import org.lockspring.upgrade.SmallProgram.Kind;
import org.lockspring.upgrade.SmallProgram.Lock;
import org.lockspring.upgrade.SmallProgram.Option;
import org.lockspring.upgrade.SmallProgram.Outcome;

/**
 * The only ways in which a program may behave differently than on a release. Each names
 * the facts that may differ by their first words, whether a count may be "more" or
 * "less", and when.
 */
enum Correction {

	// Wrong results of the third release, and conflicts in which the fourth one stands

	/** A caller without permission learned whether the lock is busy or the work done. */
	AUTHORIZATION_PRECEDES_THE_LOCK(Against.THIRD, "more pre-authorization|result|more (success|failure|entered)",
			(it) -> it.has(Option.PRE_AUTHORIZE) && it.was("pre-authorization", "0") && it.isNow("method", "0")
					&& (it.is(Outcome.DENIED) || it.isOnly("pre-authorization|entered .*"))),

	/** A denied result ended the lock of work that went on. */
	ASYNCHRONOUS_RESULT_IS_AUTHORIZED_OUTSIDE_THE_LOCK(Against.THIRD, ".*authorization|result",
			(it) -> it.program().isAsynchronous() && it.has(Option.POST_AUTHORIZE)
					&& (it.isOnly(".*authorization") || (it.is(Outcome.RESULT_DENIED) && it.isAsOnFourth("result")))),

	/** It kept the lock for its minHold, or used up a run. So did a cache hit. */
	DENIED_CALL_LEAVES_NO_TRACE(Against.THIRD,
			"more (method|entered|success|failure|.*authorization)|result|row .*|cache",
			(it) -> (it.hasRejectedBefore() || (it.has(Option.CACHEABLE) && it.step() > 2 && it.isAsOnFourth("result")))
					&& it.wasRefused() && (it.has(Option.MIN_HOLD) || it.program().isOnce())),

	/** As for authorization. */
	VALIDATION_PRECEDES_THE_TRANSACTION(Against.THIRD, "result|more (success|failure|entered)",
			(it) -> it.isNow("method", "0") && it.is(Outcome.INVALID) && it.program().hasLateLock()
					&& it.isAsOnFourth("result")),

	/** The work committed in the default database. */
	TENANT_OF_AN_ASPECT_COUNTS(Against.THIRD, "row .*",
			(it) -> it.program().has(Kind.TENANT) && it.program().hasTransactionOfLibrary()
					&& it.isNow("row south", "100.*") && it.isNow("tenant", "null")),

	/** For the same reason, the lock of a transaction missed the tenant's holder. */
	TENANT_HAS_ITS_OWN_LOCK(Against.THIRD, "result|cache|less (method|success|entered|.*authorization)|.* failure",
			(it) -> it.program().has(Kind.TENANT) && it.program().isLockedByTransaction() && it.call().busy()
					&& it.isRefused()),

	/** To choose a tenant, they also start for a call that is then refused. */
	ASPECTS_PRECEDE_THE_REFUSAL(Against.THIRD, "more (entered|.*authorization)",
			(it) -> (it.program().hasOuterAdvice() || it.has(Option.PRE_AUTHORIZE)) && it.isAsOnFourth("method")
					&& (it.isNow("method", "0") || it.repeatsSingleRun())),

	/** For the same reason, they see a busy transaction lock, and a retry decides. */
	ASPECTS_SEE_A_BUSY_TRANSACTION(Against.THIRD, "more failure|result",
			(it) -> it.call().busy() && it.isNow("method", "0") && it.program().hasOuterAdvice()
					&& it.program().isLockedByTransaction() && it.was("result", "LockNotAcquiredException")
					&& (it.isNow("result", "LockNotAcquiredException") || it.has(Option.SPRING_RETRY))),

	/** They reported success before a failed commit. */
	ASPECTS_SEE_THE_END_OF_THE_TRANSACTION(Against.THIRD, ".* (success|failure)|result",
			(it) -> !it.isRefused() && it.program().hasTransactionOfLibrary() && it.program().hasOuterAdvice()
					&& it.is(Outcome.FAILED, Outcome.FAILED_ONCE, Outcome.COMMIT_FAILED, Outcome.INVALID)
					&& (it.was("result", "UnexpectedRollbackException")
							|| (it.isAsOnFourth("method") && (it.storesNothing() || it.isAsOnFourth("result"))))),

	/** Advice that repeated or swallowed a failure went on in the failed transaction. */
	EACH_ATTEMPT_HAS_A_TRANSACTION(Against.THIRD, ".* (method|entered|.*authorization)|row .*|cache",
			(it) -> ASPECTS_SEE_THE_END_OF_THE_TRANSACTION.condition.test(it) && (it.has(Option.SPRING_RETRY)
					|| Stream.of(Kind.SWALLOWING, Kind.REPEATING, Kind.EACH_TENANT).anyMatch(it.program()::has))),

	/**
	 * A conflict, which is reported: the aspect would have to be in the transaction too.
	 */
	CACHE_AROUND_AN_ASPECT_STAYS_OUTSIDE(Against.THIRD, "cache|result|more (post-authorization|success|entered)",
			(it) -> !it.has(Option.TRANSACTIONAL) && it.program().hasOuterAdvice() && it.isAsOnFourth("cache")
					&& (it.is(Outcome.OVERTAKEN)
							|| (it.has(Option.CACHEABLE) && it.wasRefused() && it.isNow("method", "0")))),

	/** The cache kept a value that was never stored. */
	ROLLBACK_LEAVES_NO_CACHE_ENTRY(Against.THIRD, "cache",
			(it) -> it.program().hasTransactionOfLibrary() && it.is(Outcome.COMMIT_FAILED, Outcome.RESULT_DENIED)
					&& it.isNow("cache", "\\[]") && it.storesNothing()),

	/** A retry inside of a failed transaction ended in an assertion of the library. */
	FAILED_TRANSACTION_IS_NAMED(Against.BEFORE_FIFTH, "result|.*authorization|.* (failure|entered)",
			(it) -> it.is(Outcome.FAILED, Outcome.FAILED_ONCE, Outcome.RESULT_DENIED, Outcome.INVALID)
					&& it.program().entry() == Entry.IN_TRANSACTION && it.storesNothing()
					&& (it.was("result", "IllegalArgumentException")
							|| it.isNow("result", "IllegalTransactionStateException"))),

	/** A refresh put the encoded value into the entity. */
	COLUMN_IS_ENCODED_ONCE(Against.THIRD, "row south",
			(it) -> it.program().data() == Data.JPA_DECODING_INTERCEPTOR
					&& it.was("row south", it.now("row south").replaceFirst("~", "~~+"))),

	/** Its holder may still be at work, so another instance must not get the lock. */
	OPEN_LEASE_OUTLASTS_THE_SHUTDOWN(Against.THIRD, "start",
			(it) -> it.step() > 0 && it.isNow("start", "LockNotAcquiredException")
					&& it.program().holder() == Holder.NEVER_CLOSED),

	// Results of the third release that the fourth one had changed

	DENIED_RESULT_IS_ROLLED_BACK(Against.FOURTH, "row .*|cache|less success|.* failure",
			(it) -> !it.isRefused() && it.program().hasTransactionOfLibrary() && it.is(Outcome.RESULT_DENIED)
					&& it.storesNothing()),

	/** Advice that tries again, or swallows the denial, no longer meets a duplicate. */
	DENIED_RESULT_IS_NO_RUN(Against.FOURTH, "result|.* (method|entered|.*authorization)|more success",
			(it) -> DENIED_RESULT_IS_ROLLED_BACK.condition.test(it)
					&& (it.has(Option.CORE_RETRY) || it.has(Option.SPRING_RETRY)
							|| Stream.of(Kind.SWALLOWING, Kind.TRANSLATING, Kind.REPEATING)
								.anyMatch(it.program()::has))),

	CACHE_IS_WRITTEN_UNDER_THE_LOCK(Against.FOURTH, "cache|result",
			(it) -> it.isAsOnFourth("row south") && it.program().hasLateLock() && it.is(Outcome.OVERTAKEN)
					&& !it.call().busy()),

	/** Advice took a skipped call or a duplicate for a run, or changed its outcome. */
	REFUSAL_IS_NO_RUN(Against.FOURTH, "result|cache|less (success|failure|entered|.*authorization)",
			(it) -> it.program().hasLateLock() && it.isAsOnFourth("method")
					&& (it.isRefused() || it.repeatsSingleRun())),

	/** If advice proceeded again, the call was taken for a duplicate of itself. */
	ATTEMPTS_OF_A_CALL_ARE_ONE_RUN(Against.FOURTH,
			"more (method|entered|.*authorization)|.* (success|failure)|result|row .*|cache",
			(it) -> it.program().isOnce()
					&& (it.program().has(Kind.REPEATING)
							|| (it.program().lock() == Lock.AT_MOST_ONCE && it.has(Option.SPRING_RETRY)))
					&& !it.isAsOnFourth("method") && !it.was("method", "0") && !it.isNow("method", "[01]")),

	ENTITY_IS_REFRESHED_BESIDE_AN_INTERCEPTOR(Against.FOURTH, "result|cache|row south",
			(it) -> !it.isNow("method", "0") && it.program().data().name().endsWith("INTERCEPTOR")
					&& it.is(Outcome.STALE)),

	CLOSED_LEASE_IS_RELEASED(Against.FOURTH, "start",
			(it) -> it.program().holder().name().startsWith("CLOSED") && it.step() > 0 && it.isNow("start", "started")),

	/** The aspect failed on the thread that had acquired the lock. */
	ASPECT_RUNS_BEHIND_AUTHORIZATION_OF_A_PUBLISHER(Against.FOURTH,
			"more (method|entered|success|.*authorization)|.* failure|result|row .*",
			(it) -> it.program().entry() == Entry.MONO && it.program().isSecured()
					&& (!it.program().aspects().isEmpty() || it.has(Option.TIMED) || it.has(Option.CIRCUIT_BREAKER))
					&& it.isAsOnThird()),

	// What those corrections entail

	/** Advice that rejects or stores the result precedes a commit that then fails. */
	RESULT_IS_EXAMINED_BEFORE_THE_COMMIT(Against.FOURTH,
			"more post-authorization|cache|more success mail|less failure alert",
			(it) -> !it.isRefused() && it.program().hasTransactionOfLibrary() && it.is(Outcome.COMMIT_FAILED)
					&& it.storesNothing()),

	/** With an aspect behind it, post-authorization is also asked before the commit. */
	RESULT_IS_AUTHORIZED_TWICE(Against.BEFORE_FIFTH, "more post-authorization", Correction::authorizesEarly),

	/** Aspects see the denial instead of a success, and swallowing it commits nothing. */
	ASPECTS_SEE_THE_DENIED_RESULT(Against.THIRD, "less success|more failure|.* (entered|method)|result|row .*",
			(it) -> authorizesEarly(it) && it.is(Outcome.RESULT_DENIED) && it.storesNothing()),

	/** With SKIP and post-authorization, a caller without permission was skipped. */
	AUTHORIZATION_PRECEDES_A_SKIP(Against.FOURTH, "more pre-authorization|result",
			(it) -> it.isNow("method", "0") && it.has(Option.SKIP) && it.has(Option.POST_AUTHORIZE)
					&& it.was("pre-authorization", "0") && (it.is(Outcome.DENIED) || it.isOnly("pre-authorization"))),

	// The fifth release ended the advice of a refused call with an Error

	ASPECTS_CLEAN_UP(Against.FIFTH, "less leaked", (it) -> it.isRefusedLate() && it.hasNo("leaked")),

	/** The first tenant's duplicate kept the second one from running. */
	LOOP_OUTLASTS_A_DUPLICATE(Against.FIFTH, "more method|result|row north",
			(it) -> it.program().has(Kind.EACH_TENANT) && it.wasRefused() && it.isAsOnFourth("row north")
					&& it.isAsOnFourth("result")),

	DUPLICATE_STARTS_NO_ASPECT(Against.FIFTH, "less (entered|failure)",
			(it) -> it.program().isOnce() && !it.program().isRouted() && it.isRefusedLate()),

	/** It is found before the lock that follows those aspects. */
	DUPLICATE_IS_REFUSED_FIRST(Against.UP_TO_FIFTH, "result|less (success|.*authorization)",
			(it) -> it.program().isOnce() && !it.program().isRouted() && it.program().hasOuterAdvice()
					&& it.hasRunBefore() && it.call().busy() && it.program().isLockedByTransaction()
					&& it.was("method", "0") && it.isRefused() && it.isNow("result", "null|WorkAlreadyDoneException")),

	MONITORING_SEES_THE_SKIPPED_RESULT(Against.UP_TO_FIFTH, "more success (timer|breaker)",
			(it) -> it.isRefusedLate() && it.has(Option.SKIP) && startsAspects(it)),

	MONITORING_SEES_THE_CALLERS_EXCEPTION(Against.UP_TO_FIFTH,
			"more failure (breaker|timer (WorkAlreadyDone|LockNotAcquired)Exception)",
			(it) -> it.isRefusedLate() && !it.has(Option.SKIP) && startsAspects(it)),

	/** A conflict: it can take that for a run, but an exception would end a loop. */
	ROUTING_ADVICE_SEES_THE_SKIPPED_RESULT(Against.UP_TO_FIFTH, "more (success around|entered)",
			(it) -> it.isRefusedLate() && it.has(Option.SKIP) && it.program().isRouted()),

	OTHER_ADVICE_SEES_THE_REASON(Against.UP_TO_FIFTH, "more failure around",
			(it) -> it.isRefusedLate() && !(it.has(Option.SKIP) && it.program().isRouted()) && startsAspects(it));

	private final Against against;

	private final String facts;

	@SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
	private final Predicate<Difference> condition;

	Correction(Against against, String facts, Predicate<Difference> condition) {
		this.against = against;
		this.facts = facts;
		this.condition = condition;
	}

	/** Return whether each fact of a difference has a reason. */
	static boolean explain(Difference difference) {
		return difference.facts()
			.stream()
			.allMatch((fact) -> Stream.of(values()).anyMatch((correction) -> correction.covers(difference, fact)));
	}

	boolean covers(Difference difference, String fact) {
		return this.against.includes(difference.release())
				&& difference.change(fact).matches("(" + this.facts + ")( .*)?") && this.condition.test(difference);
	}

	private static boolean authorizesEarly(Difference it) {
		return it.program().hasTransactionOfLibrary() && it.has(Option.POST_AUTHORIZE) && it.program().hasOuterAdvice()
				&& !it.isNow("method", "0");
	}

	/** Return whether aspects may start before a call is refused. */
	private static boolean startsAspects(Difference it) {
		return it.program().isRouted() || (it.call().busy() && it.program().isLockedByTransaction())
				|| Stream.of(Option.PRE_AUTHORIZE, Option.CACHEABLE, Option.CACHE_PUT, Option.CACHE_EVICT)
					.anyMatch(it::has);
	}

	private enum Against {

		THIRD(3, 3), FOURTH(4, 4), FIFTH(5, 5), BEFORE_FIFTH(3, 4), UP_TO_FIFTH(3, 5);

		private final int first;

		private final int last;

		Against(int first, int last) {
			this.first = first;
			this.last = last;
		}

		boolean includes(Release release) {
			return release.number() >= this.first && release.number() <= this.last;
		}

	}

}
