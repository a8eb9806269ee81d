package org.lockspring.testing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;

/**
 * Sends one request to a store and waits for the response. A test that needs the validity
 * of a lease, a repeated release or a withdrawal uses a {@code LockTemplate} instead.
 */
public final class Entries {

	private Entries() {
	}

	/** Acquire a lock. A failure or a refusal is thrown as it is. */
	public static Acquisition acquire(LockBackend backend, LockAttempt attempt) {
		Acquisition acquisition = join(backend.acquire(attempt));
		if (acquisition instanceof Acquisition.Refused refused) {
			throw refused.reason();
		}
		return acquisition;
	}

	/** Acquire a lock if it is free. */
	public static Optional<LockEntry> ifFree(LockBackend backend, LockAttempt attempt) {
		return (acquire(backend, attempt) instanceof Acquisition.Granted granted) ? Optional.of(granted.entry())
				: Optional.empty();
	}

	/** Acquire a lock that must be free. */
	public static LockEntry granted(LockBackend backend, LockAttempt attempt) {
		return granted(acquire(backend, attempt));
	}

	/** Return the entry of a lock that must have been granted. */
	public static LockEntry granted(Acquisition acquisition) {
		if (acquisition instanceof Acquisition.Granted granted) {
			return granted.entry();
		}
		throw new AssertionError("The lock was not granted: " + acquisition);
	}

	/** Renew an entry. A failure is thrown as it is. */
	public static Ownership renew(LockEntry entry, Duration ttl) {
		return join(entry.renew(ttl));
	}

	private static <T> T join(CompletionStage<T> response) {
		try {
			return response.toCompletableFuture().join();
		}
		catch (CompletionException ex) {
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : ex;
		}
	}

}
