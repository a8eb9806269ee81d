package org.lockspring.transaction.internal.fence;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

import org.lockspring.transaction.internal.OwnCallback;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Ends the {@link Tenure} of the claims that a rollback to a savepoint undoes. No witness
 * shows that once the owner has claimed again, or has committed.
 */
final class Savepoints implements OwnCallback {

	/** Oldest first. */
	private final List<Tenure> tenures = new ArrayList<>();

	/** How many of them precede each savepoint. An unknown savepoint precedes all. */
	private final Map<Object, Integer> preceding = new WeakHashMap<>();

	private Savepoints() {
	}

	/** Watch a claim that the thread's transaction has just made. */
	static void watch(Tenure tenure) {
		TransactionState.current()
			.callbacks()
			.ifPresent((callbacks) -> callbacks.state(Savepoints.class, Savepoints::register).tenures.add(tenure));
	}

	private static Savepoints register() {
		Savepoints savepoints = new Savepoints();
		TransactionSynchronizationManager.registerSynchronization(savepoints);
		return savepoints;
	}

	@Override
	public void savepoint(Object savepoint) {
		this.preceding.put(savepoint, this.tenures.size());
	}

	@Override
	public void savepointRollback(Object savepoint) {
		int kept = this.preceding.getOrDefault(savepoint, 0);
		while (this.tenures.size() > kept) {
			this.tenures.remove(this.tenures.size() - 1).end(false);
		}
	}

}
