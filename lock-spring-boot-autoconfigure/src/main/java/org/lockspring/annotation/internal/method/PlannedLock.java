package org.lockspring.annotation.internal.method;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.annotation.OnBusy;

/**
 * One lock of a method. It is prepared once, and only a key that depends on the call is
 * added later.
 *
 * @param key the key expression
 * @param request the complete request; unless the key is the same for every call, its key
 * is the text of the expression until {@link #forCall}
 * @param onBusy the reaction to a busy lock, and to work that is done already
 * @param leader the annotation if only the leader may run the method, and the key is the
 * name of its election; {@code null} for an ordinary lock
 * @param once how the work is done once; {@code null} if it is done whenever the lock is
 * free
 * @param defaultWait whether the annotation has no wait time
 * @param joinTransaction whether the lock joins the transaction of its caller
 */
public record PlannedLock(LockKeyExpression key, LockRequest request, OnBusy onBusy, @Nullable LeaderOnly leader,
		@Nullable PlannedOnce once, boolean defaultWait, boolean joinTransaction) {

	/**
	 * All callers acquire locks in this order, so that they cannot block each other. Of
	 * two requests for one key, the lease with a token can serve the other one.
	 */
	static final Comparator<PlannedLock> ORDER = Comparator.comparing((PlannedLock lock) -> lock.request.key())
		.thenComparing((lock) -> lock.request.mode(), Comparator.reverseOrder());

	/** Return the locks of one call: one for each key. */
	List<PlannedLock> forCall(LockKeyExpression.Root call) {
		return (this.key.expression() == null) ? List.of(this)
				: this.key.keys(call).stream().map((key) -> with(this.request.withKey(key))).toList();
	}

	/** Return the lock for a call that does more than the method's transaction. */
	public PlannedLock withoutTransaction() {
		return with(this.request.withTransaction(""));
	}

	/**
	 * Return a lock that fails if it stays busy.
	 * @param least how long it waits without a wait time of its own
	 */
	public PlannedLock awaiting(Duration least) {
		Duration declared = Objects.requireNonNullElse(this.request.waitTime(), Duration.ZERO);
		return new PlannedLock(this.key,
				(this.defaultWait && declared.compareTo(least) < 0) ? this.request.withWaitTime(least) : this.request,
				OnBusy.THROW, this.leader, this.once, this.defaultWait, this.joinTransaction);
	}

	private PlannedLock with(LockRequest request) {
		return new PlannedLock(this.key, request, this.onBusy, this.leader, this.once, this.defaultWait,
				this.joinTransaction);
	}

	public static List<LockRequest> requests(List<PlannedLock> locks) {
		return (locks.size() == 1) ? List.of(locks.get(0).request) : locks.stream().map(PlannedLock::request).toList();
	}

	/** Return whether a call is skipped: the lock that was busy decides. */
	public static boolean skips(List<PlannedLock> locks, LockNotAcquiredException busy) {
		// An application's own LockOperations may not name the key
		return locks.stream()
			.filter((lock) -> lock.request.key().equals(busy.getKey()))
			.findFirst()
			.map((lock) -> lock.onBusy == OnBusy.SKIP)
			.orElseGet(() -> locks.stream().allMatch((lock) -> lock.onBusy == OnBusy.SKIP));
	}

	/**
	 * Return whether a holder of this lock has all that the other one would give it, if
	 * their keys are equal.
	 */
	public boolean covers(PlannedLock other) {
		return this.request.mode().compareTo(other.request.mode()) >= 0
				&& (!this.request.shared() || other.request.shared())
				&& this.request.permits() <= other.request.permits() && (this.leader == null) == (other.leader == null)
				&& (other.once == null || (this.once != null && this.once.text().equals(other.once.text())));
	}

}
