package org.lockspring.core;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;

/**
 * Refuses the requests with which readers and writers would not exclude each other: on a
 * store without shared locks, or in two stores.
 */
final class SharedKeys {

	private static final int MAX_KEYS = 10_000;

	private final LockBackends backends;

	/** Recent keys of readers, if locks in CORRECTNESS are kept elsewhere. */
	private final Set<String> keys = ConcurrentHashMap.newKeySet();

	SharedKeys(LockBackends backends) {
		this.backends = backends;
	}

	void check(LockRequest request, String key) {
		if (request.shared()) {
			checkReader(request, key);
		}
		else if (request.mode() == LockMode.CORRECTNESS && this.keys.contains(key)) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"it is in CORRECTNESS, and its shared holders are in the store for EFFICIENCY, so they would not exclude each other",
					"Set lock.efficiency.backend and lock.correctness.backend to the same store, or use EFFICIENCY for this lock");
		}
	}

	private void checkReader(LockRequest request, String key) {
		LockBackend backend = this.backends.require(LockMode.EFFICIENCY);
		if (!backend.supportsSharedLocks()) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"it is shared, and the backend '" + backend.name() + "' has no shared locks",
					"Set lock.efficiency.backend to 'redis' or 'jdbc', or in tests to 'memory'");
		}
		if (this.backends.transactions() != null || !backend.equals(this.backends.correctness())) {
			if (this.keys.size() >= MAX_KEYS) {
				this.keys.clear();
			}
			this.keys.add(key);
		}
	}

}
