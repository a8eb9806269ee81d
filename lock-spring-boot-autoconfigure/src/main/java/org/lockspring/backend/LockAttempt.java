package org.lockspring.backend;

import java.time.Duration;

import org.lockspring.LockMode;

/**
 * One attempt to acquire a lock.
 *
 * @param name the full name of the lock, as stored: printable, at most 256 bytes of
 * UTF-8, with exactly one part in braces (a hash tag for stores that shard)
 * @param owner the identity of the new holder, unique among all processes and created
 * before the first request: at most 255 printable ASCII characters
 * @param mode the mode
 * @param ttl how long the entry lives if nobody renews or releases it
 * @param description a description of the lock for messages: its key and the caller
 * @param shared whether the new holder is a reader; only for backends that
 * {@linkplain LockBackend#supportsSharedLocks() support that}
 * @param tokens how many fencing tokens the entry should get, at least 1; more only for
 * backends that {@linkplain LockBackend#supportsTokenBatches() support that}
 * @since 0.1.0
 */
public record LockAttempt(String name, String owner, LockMode mode, Duration ttl, String description, boolean shared,
		int tokens) {

	/**
	 * Create an attempt for one holder.
	 * @param name the full name of the lock
	 * @param owner the identity of the new holder
	 * @param mode the mode
	 * @param ttl how long the entry lives if nobody renews or releases it
	 * @param description a description of the lock for messages
	 * @param shared whether the new holder is a reader
	 */
	public LockAttempt(String name, String owner, LockMode mode, Duration ttl, String description, boolean shared) {
		this(name, owner, mode, ttl, description, shared, 1);
	}

	/**
	 * Create an attempt for an ordinary lock.
	 * @param name the full name of the lock
	 * @param owner the identity of the new holder
	 * @param mode the mode
	 * @param ttl how long the entry lives if nobody renews or releases it
	 * @param description a description of the lock for messages
	 */
	public LockAttempt(String name, String owner, LockMode mode, Duration ttl, String description) {
		this(name, owner, mode, ttl, description, false);
	}

}
