package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockKeyException;
import org.lockspring.LockRequest;
import org.lockspring.core.CallLimits;
import org.lockspring.core.LockSettings;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.core.internal.lease.LockEngine;

/**
 * The locks that one call wants.
 *
 * @param requests one request for each key, in the order of the keys
 * @param separateWaitTimes whether each lock has its own wait time, instead of the
 * shortest one
 * @param since when the wait times began
 */
public record SectionRequest(List<LockRequest> requests, Use use, boolean separateWaitTimes, long since,
		Admission admission) {

	/**
	 * Check the requests of a call that begins now. Of two requests for one key, the
	 * lease with a token can serve both.
	 * @throws org.lockspring.LockKeyException if the call exceeds a limit
	 */
	public static SectionRequest of(LockEngine engine, List<LockRequest> requests, Use use, boolean separateWaitTimes) {
		check(requests, engine.settings().limits());
		long now = engine.scheduler().now();
		if (requests.size() == 1) {
			return new SectionRequest(List.copyOf(requests), use, true, now, Admission.PLAIN);
		}
		Map<String, LockRequest> byKey = new TreeMap<>();
		requests.forEach((request) -> byKey.merge(request.key(), request, SectionRequest::stricter));
		return new SectionRequest(List.copyOf(byKey.values()), use, separateWaitTimes, now, Admission.PLAIN);
	}

	/** Refuse a call that has no lock, or exceeds a limit. */
	public static void check(List<LockRequest> requests, CallLimits limits) {
		if (requests.isEmpty()) {
			throw new LockKeyException("executeAll was called without a lock request. Pass at least one, or run the "
					+ "code directly if there is nothing to lock");
		}
		if (requests.size() > limits.maxKeys()) {
			throw new LockKeyException(("Lock %s is one of %d locks in one call, and the limit is %d. Split the work "
					+ "into batches, use one key for all of it, or raise lock.limits.max-keys")
				.formatted(requests.get(0).description(), requests.size(), limits.maxKeys()));
		}
		for (LockRequest request : requests) {
			if (request.key().length() > limits.maxKeyLength()) {
				throw new LockKeyException(("The key of lock %s has %d characters, and the limit is %d. Use an id or "
						+ "a hash as the key, or raise lock.limits.max-key-length")
					.formatted(request.description(), request.key().length(), limits.maxKeyLength()));
			}
		}
	}

	public SectionRequest with(Admission admission) {
		return new SectionRequest(this.requests, this.use, this.separateWaitTimes, this.since, admission);
	}

	private static LockRequest stricter(LockRequest one, LockRequest other) {
		requireSamePermits(one, other);
		return (other.mode().compareTo(one.mode()) > 0 || (one.shared() && !other.shared())) ? other : one;
	}

	/** Callers with different numbers of permits would not exclude each other. */
	static void requireSamePermits(LockRequest request, LockRequest other) {
		if (request.permits() != other.permits()) {
			throw new InvalidLockDefinitionException(
					"Lock " + request.description(), "it was requested with %d and with %d permits in one call"
						.formatted(request.permits(), other.permits()),
					"Use the same number of permits for each request of a key");
		}
	}

	/** Complete those of the requests that the call has to acquire. */
	List<LockRequest> complete(List<LockRequest> missing, LockSettings settings) {
		List<LockRequest> complete = new ArrayList<>(missing.size());
		missing.forEach((request) -> complete.add(settings.complete(request)));
		if (!this.separateWaitTimes) {
			complete.stream()
				.map((request) -> Objects.requireNonNull(request.waitTime()))
				.min(Duration::compareTo)
				.ifPresent((shortest) -> complete.replaceAll((request) -> request.withWaitTime(shortest)));
		}
		return complete;
	}

	/** The way in which the caller uses its leases. */
	public enum Use {

		/**
		 * It runs a callback, which may also run under a sender's lock, or without one.
		 */
		CALLBACK,

		/**
		 * It returns a lease of its own, which it may give to another thread. The lease
		 * owns the lock, so the acquiring thread re-enters it only with
		 * {@code CurrentLock.with}.
		 */
		HANDLE,

		/** As {@link #HANDLE}, and it re-enters no lock. */
		DETACHED

	}

}
