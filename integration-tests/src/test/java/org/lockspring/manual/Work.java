package org.lockspring.manual;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.internal.ManagedLease;

/** Stands in for the beans that the examples call, and records the locks of each call. */
final class Work {

	/** The request of the innermost lock of each call. */
	final List<LockRequest> requests = new CopyOnWriteArrayList<>();

	String print(long id) {
		run();
		return "Label " + id;
	}

	void archive(long id) {
		print(id);
	}

	void run() {
		LockLease lease = CurrentLock.lease();
		this.requests.add(((ManagedLease) lease).request());
	}

}
