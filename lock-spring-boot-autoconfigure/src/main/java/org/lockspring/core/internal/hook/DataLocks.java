package org.lockspring.core.internal.hook;

import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.internal.ManagedLease;

/** Tells the locks whose holder must see the last holder's commit from the others. */
public final class DataLocks {

	private DataLocks() {
	}

	/** Permits only limit a load, and a submission's lock only rejects its duplicate. */
	public static boolean includes(LockLease lease) {
		LockRequest request = ManagedLease.of(lease).request();
		return request.permits() == 1 && !SubmissionRequests.contains(request);
	}

}
