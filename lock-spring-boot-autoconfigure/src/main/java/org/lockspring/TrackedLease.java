package org.lockspring;

import java.util.List;

import org.lockspring.internal.ManagedLease;

/**
 * Tells leases about a write to a resource that the application fences itself.
 *
 * @since 0.1.0
 */
public interface TrackedLease {

	/**
	 * Note a write that no rollback undoes. If one of the locks is lost afterwards, its
	 * caller gets a {@link LockOutcomeUnknownException}.
	 * @param leases the leases under which it was made, usually
	 * {@link CurrentLock#leases()}
	 */
	static void recordWrite(List<? extends LockLease> leases) {
		for (LockLease lease : leases) {
			if (lease.mode() == LockMode.CORRECTNESS) {
				ManagedLease.of(lease).committed(false);
			}
		}
	}

}
