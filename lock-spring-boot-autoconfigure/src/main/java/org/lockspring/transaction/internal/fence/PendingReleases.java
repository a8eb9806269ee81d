package org.lockspring.transaction.internal.fence;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.TransactionCallbacks;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * The leases that one transaction keeps, and the callbacks that release them. Callbacks
 * of equal order are called as they were registered.
 */
final class PendingReleases {

	private final TransactionCallbacks callbacks;

	private final Set<ManagedLease> leases = new HashSet<>();

	private final List<TransactionSynchronization> releases = new ArrayList<>();

	/** How many of the first releases are left to the latest postponement. */
	private int postponed;

	private int postponements;

	private PendingReleases(TransactionCallbacks callbacks) {
		this.callbacks = callbacks;
	}

	/** Return those of the current transaction. */
	static Optional<PendingReleases> current() {
		return TransactionState.current()
			.callbacks()
			.map((callbacks) -> callbacks.state(PendingReleases.class, () -> new PendingReleases(callbacks)));
	}

	boolean contains(ManagedLease lease) {
		return this.leases.contains(lease);
	}

	/** Run the release of a lease after the callbacks that are registered by now. */
	void add(ManagedLease lease, Runnable release) {
		int position = this.releases.size();
		this.leases.add(lease);
		this.releases.add(new Completion(release));
		this.callbacks.registerLast(new Completion(() -> {
			if (position >= this.postponed) {
				release.run();
			}
		}));
	}

	/** Move all releases behind the callbacks that are registered by now. */
	void postpone() {
		if (this.releases.isEmpty()) {
			return;
		}
		this.postponed = this.releases.size();
		int postponement = ++this.postponements;
		this.callbacks.registerLast(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				if (postponement == PendingReleases.this.postponements) {
					TransactionSynchronizationUtils.invokeAfterCompletion(
							PendingReleases.this.releases.subList(0, PendingReleases.this.postponed), status);
				}
			}

		});
	}

	private record Completion(Runnable action) implements TransactionSynchronization {

		@Override
		public void afterCompletion(int status) {
			this.action.run();
		}

	}

}
