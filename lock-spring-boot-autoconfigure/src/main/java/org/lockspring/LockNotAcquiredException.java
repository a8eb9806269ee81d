package org.lockspring;

import org.jspecify.annotations.Nullable;

/**
 * Another holder had the lock for the whole wait time, or the waiting thread was
 * interrupted. The critical section did not run. After an interrupt, the cause is an
 * {@link InterruptedException}.
 * <p>
 * {@code @RejectDuplicates} throws this exception for a double submission.
 * {@code NamedLocks} also throws it for an attempt to extend a lock that the name does
 * not hold, or to release the lock of another holder.
 *
 * @since 0.1.0
 */
public class LockNotAcquiredException extends LockException {

	private final @Nullable String key;

	private final transient @Nullable LockHolder holder;

	private final @Nullable String busyMessage;

	/**
	 * Create an exception.
	 * @param message what happened, with the key
	 */
	public LockNotAcquiredException(String message) {
		this(message, (LockHolder) null);
	}

	/**
	 * Create an exception.
	 * @param message what happened, with the key
	 * @param holder who holds the lock; {@code null} if it is not known
	 */
	public LockNotAcquiredException(String message, @Nullable LockHolder holder) {
		this(message, null, holder);
	}

	/**
	 * Create an exception.
	 * @param message what happened, with the key
	 * @param key the key of the busy lock; {@code null} if it is not known
	 * @param holder who holds the lock; {@code null} if it is not known
	 */
	public LockNotAcquiredException(String message, @Nullable String key, @Nullable LockHolder holder) {
		this(message, key, holder, "");
	}

	/**
	 * Create an exception with a message for the end user.
	 * @param message what happened, with the key
	 * @param key the key of the busy lock; {@code null} if it is not known
	 * @param holder who holds the lock; {@code null} if it is not known
	 * @param busyMessage a text or a message code; empty for none
	 */
	public LockNotAcquiredException(String message, @Nullable String key, @Nullable LockHolder holder,
			String busyMessage) {
		super(message, null);
		this.key = key;
		this.holder = holder;
		this.busyMessage = busyMessage.isBlank() ? null : busyMessage;
	}

	/**
	 * Create an exception.
	 * @param message what happened, with the key
	 * @param cause why the caller did not wait for the whole time; {@code null} if it did
	 */
	public LockNotAcquiredException(String message, @Nullable Throwable cause) {
		super(message, cause);
		this.key = null;
		this.holder = null;
		this.busyMessage = null;
	}

	/**
	 * Return which of the requested locks was busy.
	 * @return the key, as it was requested; {@code null} if it is not known, or if the
	 * wait was interrupted
	 */
	public @Nullable String getKey() {
		return this.key;
	}

	/**
	 * Return who held the lock when the store last answered.
	 * @return {@code null} if it is not known, or after serialization
	 */
	public @Nullable LockHolder getHolder() {
		return this.holder;
	}

	/**
	 * Return the {@linkplain LockRequest#withBusyMessage message for the end user} that
	 * the busy lock has. Unlike {@link #getMessage()}, it names no key and no host.
	 * @return the text or the unresolved message code; {@code null} if there is none
	 */
	public @Nullable String getBusyMessage() {
		return this.busyMessage;
	}

}
