package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;

/**
 * Limits an unlimited wait to the ttl while the caller's transaction keeps another lock.
 * The application has released that lock, and cannot know that the holder of the wanted
 * one may be waiting for it. Any shorter wait time is the caller's own limit.
 */
public final class UnlimitedWaits {

	/** The longest wait time of a request, which stands for no limit. */
	public static final Duration WAIT_TIME = Duration.ofHours(24);

	private UnlimitedWaits() {
	}

	/**
	 * Return a request with the wait time that applies, on the thread that has the
	 * caller's leases.
	 * @param request a complete request
	 * @param kept the leases that the caller's transactions keep
	 */
	static LockRequest limit(LockRequest request, Supplier<Stream<? extends LockLease>> kept) {
		Duration ttl = request.ttl();
		boolean limited = WAIT_TIME.equals(request.waitTime()) && ttl != null && ttl.compareTo(WAIT_TIME) < 0
				&& kept.get().anyMatch(UnlimitedWaits::isOnlyKept);
		return limited ? request.withWaitTime(ttl) : request;
	}

	private static boolean isOnlyKept(LockLease lease) {
		return BusyAdvice.mayBeAwaited(lease) && !CurrentLock.leases(lease.key()).contains(lease);
	}

	/** The end of such a wait, after which the caller must not wait again. */
	public static final class KeptLockException extends LockNotAcquiredException {

		KeptLockException(LockNotAcquiredException busy, LockRequest request) {
			super(busy.getMessage() + ". The wait has ended after the ttl, because the transaction keeps its locks",
					request.key(), busy.getHolder(), request.busyMessage());
		}

	}

}
