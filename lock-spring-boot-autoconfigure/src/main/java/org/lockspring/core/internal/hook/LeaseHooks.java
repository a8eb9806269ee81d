package org.lockspring.core.internal.hook;

import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.internal.ManagedLease;

/**
 * A participant that also sees whole calls and re-entry, and can keep a lock. Unless a
 * method says otherwise, its exception reaches the caller.
 */
public interface LeaseHooks extends LeaseParticipant {

	/** Return the hooks of a template's participants, in the same order. */
	static List<LeaseHooks> of(List<? extends LeaseParticipant> participants) {
		return participants.stream()
			.map((each) -> (each instanceof LeaseHooks hooks) ? hooks : new Plain(each))
			.toList();
	}

	/** As {@link #acquiring(LockRequest)}. */
	default void acquiring(LockRequest request, Admission admission) {
		acquiring(request);
	}

	/**
	 * Announce the new leases of a call that has several, in the order in which they are
	 * about to be {@linkplain #acquired(ManagedLease, Admission) admitted}. After a
	 * refusal, the rest is released instead.
	 */
	default void admitting(List<? extends ManagedLease> leases) {
	}

	/** As {@link #acquired(LockLease)}. */
	default void acquired(ManagedLease lease, Admission admission) {
		acquired(lease);
	}

	/**
	 * Called once, when all participants have accepted the last new lease of a call. It
	 * is not called if the call fails before that. An exception releases the leases.
	 */
	default void acquiredAll(List<? extends ManagedLease> leases, Admission admission) {
	}

	/**
	 * Called when a participant has refused a lease, and the lock was released.
	 * @return whether this participant has removed the cause, so that it is worth
	 * acquiring the lock once more
	 */
	default boolean recovers(Throwable refusal) {
		return false;
	}

	/**
	 * Return whether the calling thread keeps data that this participant reads again
	 * under a new lock. The fencing token must then be claimed before.
	 */
	default boolean keepsData() {
		return false;
	}

	/** Read that data for an {@link EarlyRefresh}, before the lock is acquired. */
	default void refreshEarly(LockLease wanted) {
	}

	/**
	 * As {@link #locked(LockLease)}, for all new locks of a call.
	 * @param refreshed whether an {@link EarlyRefresh} is still current
	 */
	default void locked(List<? extends ManagedLease> leases, boolean refreshed) {
		leases.forEach(this::locked);
	}

	/** Return whether the 'transaction' backend has joined its caller's transaction. */
	default boolean hasJoinedCaller() {
		return false;
	}

	/** Called before the thread enters a lease again that a participant keeps for it. */
	default void reentering(ManagedLease lease, Admission admission) {
	}

	/** Called before a thread binds leases that were acquired elsewhere or earlier. */
	default void entering(List<? extends ManagedLease> leases) {
	}

	/**
	 * Called when the thread has unbound a lease, before any release. An exception means
	 * that the thread's work under it is lost.
	 */
	default void leaving(LockLease lease) {
	}

	/**
	 * Called when the last critical section of the lease has ended, unless the section
	 * has closed the lease itself.
	 * @return whether the participant keeps the lock, and runs {@code release} later
	 */
	default boolean keep(ManagedLease lease, Runnable release) {
		return false;
	}

	/** Return the leases that this participant keeps for the calling thread. */
	default Stream<ManagedLease> kept() {
		return Stream.empty();
	}

	/** Return the kept leases of one key. Every acquisition calls this method. */
	default Collection<ManagedLease> kept(String key) {
		return List.of();
	}

	/** A participant that has only the public interface. */
	record Plain(LeaseParticipant participant) implements LeaseHooks {

		@Override
		public void acquiring(LockRequest request) {
			this.participant.acquiring(request);
		}

		@Override
		public @Nullable Consumer<LeaseEvent> observe(LockRequest request, String backend) {
			return this.participant.observe(request, backend);
		}

		@Override
		public void acquired(LockLease lease) {
			this.participant.acquired(lease);
		}

		@Override
		public void locked(LockLease lease) {
			this.participant.locked(lease);
		}

	}

}
