package org.lockspring.core;

import java.util.List;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockKeyException;
import org.lockspring.LockRequest;

/**
 * The largest call that a template accepts. Keys often come from user input, and each
 * held lock takes about 1 kB of memory in addition to its key.
 *
 * @param maxKeys how many locks one call may request, at least 1
 * @param maxKeyLength how many characters a key may have, at least 1
 * @since 0.1.0
 */
public record CallLimits(int maxKeys, int maxKeyLength) {

	/**
	 * The default limits: 100,000 keys of 1,000,000 characters.
	 */
	public static final CallLimits DEFAULT = new CallLimits(100_000, 1_000_000);

	/**
	 * Create limits.
	 * @param maxKeys how many locks one call may request
	 * @param maxKeyLength how many characters a key may have
	 * @throws InvalidLockDefinitionException if a limit is less than 1
	 */
	public CallLimits {
		requirePositive("lock.limits.max-keys", maxKeys);
		requirePositive("lock.limits.max-key-length", maxKeyLength);
	}

	private static void requirePositive(String property, int value) {
		if (value < 1) {
			throw new InvalidLockDefinitionException(property, value + " would refuse every call",
					"Set it to at least 1, or remove it");
		}
	}

	/** Refuse a call before it has acquired anything. */
	public void check(List<LockRequest> requests) {
		if (requests.isEmpty()) {
			throw new LockKeyException("executeAll was called without a lock request. Pass at least one, or run the "
					+ "code directly if there is nothing to lock");
		}
		if (requests.size() > this.maxKeys) {
			throw new LockKeyException(("Lock %s is one of %d locks in one call, and the limit is %d. Split the work "
					+ "into batches, use one key for all of it, or raise lock.limits.max-keys")
				.formatted(requests.get(0).description(), requests.size(), this.maxKeys));
		}
		for (LockRequest request : requests) {
			if (request.key().length() > this.maxKeyLength) {
				throw new LockKeyException(("The key of lock %s has %d characters, and the limit is %d. Use an id or "
						+ "a hash as the key, or raise lock.limits.max-key-length")
					.formatted(request.description(), request.key().length(), this.maxKeyLength));
			}
		}
	}

}
