package org.lockspring.upgrade;

import java.util.function.Predicate;
import java.util.stream.Stream;

import org.lockspring.upgrade.SmallProgram.Entry;
import org.lockspring.upgrade.SmallProgram.Holder;
import org.lockspring.upgrade.SmallProgram.Kind;
import org.lockspring.upgrade.SmallProgram.Lock;
import org.lockspring.upgrade.SmallProgram.Option;
import org.lockspring.upgrade.SmallProgram.Outcome;

/**
 * The only ways in which a program may behave differently than on a release. Each names
 * the facts that may differ, and when.
 */
enum Correction {

	// Wrong results of the third release, and conflicts in which the fourth one stands

	/** A caller without permission learned whether the lock is busy or the work done. */
	AUTHORIZATION_PRECEDES_THE_LOCK(Against.THIRD, "pre-authorization|result|success .*|failure .*|entered .*",
			(it) -> it.has(Option.PRE_AUTHORIZE) && it.was("pre-authorization", "0") && it.isNow("method", "0")
					&& (it.is(Outcome.DENIED) || it.isOnly("pre-authorization|entered .*"))),

	/** A denied result ended the lock of work that went on. */
	ASYNCHRONOUS_RESULT_IS_AUTHORIZED_OUTSIDE_THE_LOCK(Against.THIRD, ".*",
			(it) -> it.program().isAsynchronous() && it.has(Option.POST_AUTHORIZE)
					&& (it.isOnly(".*authorization") || (it.is(Outcome.RESULT_DENIED) && it.isAsOnFourth("result")))),

	/** It kept the lock for its minHold, or used up a run. So did a cache hit. */
	DENIED_CALL_LEAVES_NO_TRACE(Against.THIRD, ".*",
			(it) -> (it.hasRejectedBefore() || (it.has(Option.CACHEABLE) && it.step() > 2 && it.isAsOnFourth("result")))
					&& it.wasRefused() && (it.has(Option.MIN_HOLD) || it.program().isOnce())),

	/** As for authorization. */
	VALIDATION_PRECEDES_THE_TRANSACTION(Against.THIRD, "result|success .*|failure .*|entered .*",
			(it) -> it.is(Outcome.INVALID) && it.program().hasLateLock() && it.isAsOnFourth("result")),

	/** The work committed in the default database. */
	TENANT_OF_AN_ASPECT_COUNTS(Against.THIRD, ".*",
			(it) -> it.program().has(Kind.TENANT) && it.program().hasTransactionOfLibrary()
					&& it.isNow("row south", "100.*") && it.isNow("tenant", "null")),

	/** To choose a tenant, they also start for a call that is then refused. */
	ASPECTS_PRECEDE_THE_REFUSAL(Against.THIRD, "entered .*|.*authorization",
			(it) -> (it.program().hasOuterAdvice() || it.has(Option.PRE_AUTHORIZE)) && it.isAsOnFourth("method")
					&& (it.isNow("method", "0") || it.repeatsSingleRun())),

	/** For the same reason, they see a busy transaction lock, and a retry decides. */
	ASPECTS_SEE_A_BUSY_TRANSACTION(Against.THIRD, "failure .*|result",
			(it) -> it.program().hasOuterAdvice() && it.program().isLockedByTransaction()
					&& it.was("result", "LockNotAcquiredException")
					&& (it.isNow("result", "LockNotAcquiredException") || it.has(Option.SPRING_RETRY))),

	/** They reported success before a failed commit, and retries shared a transaction. */
	ASPECTS_SEE_THE_END_OF_THE_TRANSACTION(Against.THIRD, ".*",
			(it) -> it.program().hasTransactionOfLibrary() && it.program().hasOuterAdvice()
					&& it.is(Outcome.FAILED, Outcome.FAILED_ONCE, Outcome.COMMIT_FAILED, Outcome.INVALID)
					&& (it.was("result", "UnexpectedRollbackException")
							|| (it.isAsOnFourth("method") && (it.storesNothing() || it.isAsOnFourth("result"))))),

	/**
	 * A conflict, which is reported: the aspect would have to be in the transaction too.
	 */
	CACHE_AROUND_AN_ASPECT_STAYS_OUTSIDE(Against.THIRD, "cache|result|post-authorization|success .*|entered .*",
			(it) -> !it.has(Option.TRANSACTIONAL) && it.program().hasOuterAdvice() && it.isAsOnFourth("cache")
					&& (it.is(Outcome.OVERTAKEN)
							|| (it.has(Option.CACHEABLE) && it.wasRefused() && it.isNow("method", "0")))),

	/** The cache kept a value that was never stored. */
	ROLLBACK_LEAVES_NO_CACHE_ENTRY(Against.THIRD, "cache",
			(it) -> it.program().hasTransactionOfLibrary() && it.is(Outcome.COMMIT_FAILED, Outcome.RESULT_DENIED)
					&& it.isNow("cache", "\\[]")),

	/** A retry inside of a failed transaction ended in an assertion of the library. */
	FAILED_TRANSACTION_IS_NAMED(Against.BOTH, "result|.*authorization|failure alert|entered .*",
			(it) -> it.program().entry() == Entry.IN_TRANSACTION && it.storesNothing()
					&& (it.was("result", "IllegalArgumentException")
							|| it.isNow("result", "IllegalTransactionStateException"))),

	/** A refresh put the encoded value into the entity. */
	COLUMN_IS_ENCODED_ONCE(Against.THIRD, "row south",
			(it) -> it.was("row south", it.now("row south").replaceFirst("~", "~~+"))),

	/** Its holder may still be at work, so another instance must not get the lock. */
	OPEN_LEASE_OUTLASTS_THE_SHUTDOWN(Against.THIRD, "start", (it) -> it.program().holder() == Holder.NEVER_CLOSED),

	// Results of the third release that the fourth one had changed

	DENIED_RESULT_IS_ROLLED_BACK(Against.FOURTH, ".*",
			(it) -> it.program().hasTransactionOfLibrary() && it.is(Outcome.RESULT_DENIED) && it.storesNothing()),

	CACHE_IS_WRITTEN_UNDER_THE_LOCK(Against.FOURTH, "cache|result",
			(it) -> it.program().hasLateLock() && it.is(Outcome.OVERTAKEN) && !it.call().busy()),

	/** Advice took a skipped call or a duplicate for a run, or changed its outcome. */
	REFUSAL_IS_NO_RUN(Against.FOURTH, "result|cache|success .*|failure .*|entered .*|.*authorization",
			(it) -> it.program().hasLateLock() && it.isAsOnFourth("method")
					&& (it.isRefused() || it.repeatsSingleRun())),

	/** If advice proceeded again, the call was taken for a duplicate of itself. */
	ATTEMPTS_OF_A_CALL_ARE_ONE_RUN(Against.FOURTH, ".*",
			(it) -> it.program().isOnce()
					&& (it.program().has(Kind.REPEATING)
							|| (it.program().lock() == Lock.AT_MOST_ONCE && it.has(Option.SPRING_RETRY)))
					&& !it.isAsOnFourth("method") && !it.was("method", "0") && !it.isNow("method", "[01]")),

	ENTITY_IS_REFRESHED_BESIDE_AN_INTERCEPTOR(Against.FOURTH, "result|cache|row south",
			(it) -> it.program().data().name().endsWith("INTERCEPTOR") && it.is(Outcome.STALE)),

	CLOSED_LEASE_IS_RELEASED(Against.FOURTH, "start", (it) -> it.isNow("start", "started")),

	/** The aspect failed on the thread that had acquired the lock. */
	ASPECT_RUNS_BEHIND_AUTHORIZATION_OF_A_PUBLISHER(Against.FOURTH, ".*",
			(it) -> it.program().entry() == Entry.MONO && it.program().isSecured() && !it.program().aspects().isEmpty()
					&& it.isAsOnThird()),

	// What those corrections entail

	/** Advice that rejects or stores the result precedes a commit that then fails. */
	RESULT_IS_EXAMINED_BEFORE_THE_COMMIT(Against.FOURTH, "post-authorization|cache|success mail|failure alert",
			(it) -> it.program().hasTransactionOfLibrary() && it.is(Outcome.COMMIT_FAILED) && it.storesNothing()),

	/** With an aspect behind it, post-authorization is also asked before the commit. */
	RESULT_IS_AUTHORIZED_TWICE(Against.BOTH, "post-authorization", Correction::authorizesEarly),

	/** Aspects see the denial instead of a success, and swallowing it commits nothing. */
	ASPECTS_SEE_THE_DENIED_RESULT(Against.THIRD, "success .*|failure .*|entered .*|method|result|row .*",
			(it) -> authorizesEarly(it) && it.is(Outcome.RESULT_DENIED) && it.storesNothing()),

	/** With SKIP and post-authorization, a caller without permission was skipped. */
	AUTHORIZATION_PRECEDES_A_SKIP(Against.FOURTH, "pre-authorization|result",
			(it) -> it.has(Option.SKIP) && it.has(Option.POST_AUTHORIZE) && it.was("pre-authorization", "0")
					&& (it.is(Outcome.DENIED) || it.isOnly("pre-authorization")));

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
		return this.against.includes(difference.release()) && fact.matches(this.facts)
				&& this.condition.test(difference);
	}

	private static boolean authorizesEarly(Difference it) {
		return it.program().hasTransactionOfLibrary() && it.has(Option.POST_AUTHORIZE) && it.program().hasOuterAdvice()
				&& !it.isNow("method", "0");
	}

	private enum Against {

		THIRD, FOURTH, BOTH;

		boolean includes(Release release) {
			return (release.equals(Release.THIRD) && this != FOURTH)
					|| (release.equals(Release.FOURTH) && this != THIRD);
		}

	}

}
