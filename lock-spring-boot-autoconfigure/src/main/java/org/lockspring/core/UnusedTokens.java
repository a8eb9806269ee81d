package org.lockspring.core;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.internal.Gap;
import org.lockspring.internal.GapListener;

/**
 * Reports, once for each caller, a critical section whose fencing token protects nothing.
 */
final class UnusedTokens {

	private final Set<String> reported = ConcurrentHashMap.newKeySet();

	private final Supplier<? extends List<? extends LeaseParticipant>> participants;

	UnusedTokens(Supplier<? extends List<? extends LeaseParticipant>> participants) {
		this.participants = participants;
	}

	static String origin(LockRequest request) {
		return request.caller().isEmpty() ? request.name() : request.caller();
	}

	/**
	 * Return a check that reports a call during which the number of uses has not grown.
	 */
	Runnable watch(LockRequest request, LongSupplier uses) {
		long before = uses.getAsLong();
		return () -> {
			if (request.mode() == LockMode.CORRECTNESS && uses.getAsLong() == before) {
				report(request);
			}
		};
	}

	void report(LockRequest request) {
		if (this.reported.add(origin(request))) {
			GapListener gaps = this.participants.get()
				.stream()
				.filter(GapListener.class::isInstance)
				.map(GapListener.class::cast)
				.findFirst()
				.orElseGet(GapListener::logging);
			// A guess, because the call may have had nothing to write
			gaps.report(new Gap(Gap.namesOf(origin(request)), false, "Lock " + request.description(),
					"it has mode = CORRECTNESS, but this call had no fenced transaction and did not read its fencing "
							+ "token. If it writes, a holder that has stalled can still write",
					"Use Spring's @Transactional, also in place of @DSTransactional or a commit by hand, or send "
							+ "CurrentLock.fencingToken() to the resource and let it refuse older tokens. Only for "
							+ "statements outside of any transaction, set lock.fencing.jdbc.auto-commit=true. If a "
							+ "duplicate run does no harm, use mode = EFFICIENCY"));
		}
	}

}
