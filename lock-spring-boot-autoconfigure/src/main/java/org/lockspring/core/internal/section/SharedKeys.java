package org.lockspring.core.internal.section;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.core.internal.hook.KeysInTwoStores;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/**
 * Refuses the requests with which readers and writers would not exclude each other: on a
 * store without shared locks, or in two stores.
 */
public final class SharedKeys {

	private static final int MAX_KEYS = 10_000;

	private final LockBackends backends;

	/** The recent readers, if locks in CORRECTNESS are kept elsewhere. */
	private final @Nullable KeysInTwoStores readers;

	public SharedKeys(LockBackends backends) {
		this.backends = backends;
		this.readers = KeysInTwoStores
			.of(backends.efficiency(), backends.correctness(), backends.transactions() != null, MAX_KEYS)
			.orElse(null);
	}

	/** Check a request that is about to be sent. */
	void admit(LockRequest request, Reporter reporter) {
		check(request, request.key());
		if (request.shared() && this.readers != null) {
			reporter.report(new Report(Risk.READERS_IN_OTHER_STORE, false, "lock.efficiency.backend",
					"a lock is shared, but locks in CORRECTNESS are in another store, where they do not exclude "
							+ "readers. This instance refuses such a writer, and cannot see those of other instances",
					"Set lock.efficiency.backend and lock.correctness.backend to the same store, or make sure that "
							+ "every writer of a shared key uses EFFICIENCY")
				.underLock(request.key()));
		}
	}

	public void check(LockRequest request, String key) {
		if (request.shared()) {
			checkReader(request, key);
		}
		else if (request.mode() == LockMode.CORRECTNESS && this.readers != null) {
			// Whatever lock.on-mistake says: a reader has no mode in which this works
			this.readers.conflict(key, request).filter(Report::error).ifPresent((conflict) -> {
				throw conflict.on("The conflict prevents the acquisition of lock " + request.description()).refusal();
			});
		}
	}

	private void checkReader(LockRequest request, String key) {
		LockBackend backend = this.backends.require(LockMode.EFFICIENCY);
		if (!backend.supportsSharedLocks()) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"it is shared, and the backend '" + backend.name() + "' has no shared locks",
					"Set lock.efficiency.backend to 'redis' or 'jdbc', or in tests to 'memory'");
		}
		if (this.readers != null) {
			this.readers.remember(key, request);
		}
	}

}
