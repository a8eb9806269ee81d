package org.lockspring.core;

import org.lockspring.InvalidLockDefinitionException;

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

}
