package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.LeaderKeys;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.hook.SubmissionRequests;
import org.lockspring.internal.ManagedLease;

/** Advises the caller of a busy lock. */
public final class BusyAdvice {

	public static final String WAIT = ". To wait for it, set waitTime = \"5s\" in the annotation, or use LockRequest.withWaitTime";

	private static final int MAX_NAMED = 5;

	private BusyAdvice() {
	}

	/**
	 * Return the sentences that end the message, on the thread that has the caller's
	 * leases.
	 * @param request a complete request
	 * @param kept the leases that the caller's transactions keep
	 */
	static String of(LockRequest request, Supplier<Stream<? extends LockLease>> kept) {
		if (CurrentLock.isHeld(request.key())) {
			return (CurrentLock.lease(request.key()) instanceof SenderLease)
					? ". The sender of this request or message holds it, which is enough: do not acquire it again"
					: ". This thread has acquired the lock itself and has not closed the lease. "
							+ "Run code that belongs to that lease with CurrentLock.with(lease, ...)";
		}
		if (Duration.ZERO.equals(request.waitTime())) {
			return WAIT;
		}
		List<String> held = Stream.concat(CurrentLock.leases().stream(), kept.get())
			.filter(BusyAdvice::mayBeAwaited)
			.map(LockLease::key)
			.distinct()
			.sorted()
			.toList();
		if (held.isEmpty()) {
			return "";
		}
		return (". This may be a deadlock, because the caller itself holds %s, perhaps until its transaction ends. A "
				+ "longer wait does not help then: lock all keys at once, with one annotation on the outermost method, "
				+ "or with executeAll")
			.formatted(held.stream().limit(MAX_NAMED).map(LockRequest::describe).collect(Collectors.joining(", "))
					+ ((held.size() > MAX_NAMED) ? " and " + (held.size() - MAX_NAMED) + " more" : ""));
	}

	/** No holder of another lock waits for a leader, a submission or a sender. */
	static boolean mayBeAwaited(LockLease lease) {
		ManagedLease managed = ManagedLease.of(lease);
		return lease.isValid() && !managed.isSent() && !LeaderKeys.contains(lease.key())
				&& !(managed.isFromStore() && SubmissionRequests.contains(managed.request()));
	}

	/** Return the leases that participants keep for the calling thread. */
	static Stream<ManagedLease> keptBy(List<LeaseHooks> participants) {
		// Unlike nested calls of flatMap, this lets a search end at its first match
		return participants.stream().map(LeaseHooks::kept).reduce(Stream.empty(), Stream::concat);
	}

}
