package org.lockspring.backend;

import java.util.List;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;

/**
 * A store of locks. A backend only sends requests: waiting, renewal, re-entry, repeated
 * releases and the validity of a lease are the same for every store and belong to
 * {@code core}.
 * <p>
 * A client that cannot send without waiting returns stages that are already complete. A
 * stage fails with {@link LockUnavailableException} if the store did not answer within
 * the client's time-out; methods may also throw that exception.
 * <p>
 * The default methods are optional capabilities. A wrapper that delegates all methods
 * keeps them.
 *
 * @since 0.1.0
 */
public interface LockBackend {

	/**
	 * The owner of a lock's entry while readers {@linkplain #supportsSharedLocks() share}
	 * it. A store may append digits, to tell one group from the next.
	 */
	String READERS = "readers";

	/**
	 * Return whether an entry belongs to a group of readers.
	 * @param owner the owner of the entry
	 * @return whether it is {@link #READERS}, with or without digits
	 */
	static boolean isReaders(@Nullable String owner) {
		return owner != null && owner.startsWith(READERS)
				&& owner.chars().skip(READERS.length()).allMatch(Character::isDigit);
	}

	/**
	 * Return the name of the store in properties and messages.
	 * @return a lower-case word
	 */
	String name();

	/**
	 * Return whether the store can serve a mode. {@link LockMode#CORRECTNESS} requires a
	 * token that rises with every acquisition.
	 * @param mode the mode
	 * @return whether {@link #acquire} accepts the mode
	 */
	boolean supports(LockMode mode);

	/**
	 * Try once to create the entry of a lock, without waiting for its holder.
	 * <p>
	 * The request is idempotent for one {@linkplain LockAttempt#owner() owner}: if the
	 * store receives it twice, it grants the lock twice, with the same token.
	 * @param attempt the lock and the identity of the new holder
	 * @return the store's answer. If the stage fails, the entry may exist, and the caller
	 * {@linkplain #withdraw withdraws} the attempt
	 */
	CompletionStage<Acquisition> acquire(LockAttempt attempt);

	/**
	 * Delete the entry that an attempt without an answer may have created.
	 * @param attempt the attempt
	 * @return {@code true} if the attempt has no entry and can no longer create one;
	 * {@code false} if there is no entry yet, but the request may still reach the store.
	 * The caller then repeats the withdrawal until the ttl has elapsed
	 */
	CompletionStage<Boolean> withdraw(LockAttempt attempt);

	/**
	 * Return what the promises of a mode rest on with this store. This method may send
	 * requests. It reports an assumption as unchecked if the store does not answer.
	 * @param mode the mode
	 * @return the assumptions, most important first
	 */
	List<Assumption> assumptions(LockMode mode);

	/**
	 * Replace the entry of a holder by the entry of the next one, so that the lock is
	 * never free in between. The former holder sends this request for the next holder of
	 * the same process (lock cohorting, see D. Dice, V. Marathe, N. Shavit,
	 * <a href="https://dl.acm.org/doi/10.1145/2370036.2145848">Lock Cohorting</a>, 2012).
	 * Only called for entries that are {@linkplain LockEntry#isTransferable()
	 * transferable}.
	 * @param entry the entry of the former holder
	 * @param attempt the lock and the identity of the next holder
	 * @return as {@link #acquire}; busy if another process has acquired the lock in the
	 * meantime
	 */
	default CompletionStage<Acquisition> handOver(LockEntry entry, LockAttempt attempt) {
		throw new UnsupportedOperationException("The backend '" + name() + "' has no transferable entries");
	}

	/**
	 * Return whether one request can issue {@linkplain LockAttempt#tokens() several
	 * tokens}. The callers that wait in one process then hold a
	 * {@linkplain LockEntry#isTransferable() transferable} entry one after the other,
	 * each with one of its {@linkplain LockEntry#tokens() tokens}. The store must advance
	 * its counter past all of them in the step that creates the entry.
	 * @return {@code false} by default
	 */
	default boolean supportsTokenBatches() {
		return false;
	}

	/**
	 * Return how many entries {@link #renewAll} renews with one request.
	 * @return one if the store has no such request
	 */
	default int renewalBatchSize() {
		return 1;
	}

	/**
	 * Renew several entries together.
	 * @param renewals at most {@link #renewalBatchSize()} renewals of this backend's
	 * entries
	 * @return the result of each, in the same order, as {@link LockEntry#renew}
	 */
	default List<CompletionStage<LockEntry.Ownership>> renewAll(List<LockEntry.Renewal> renewals) {
		return renewals.stream().map((renewal) -> renewal.entry().renew(renewal.ttl())).toList();
	}

	/**
	 * Listen for the releases of a lock by other processes. Signals may be lost and may
	 * be false, so waiting callers also ask the store from time to time.
	 * @param name the full name of the lock
	 * @param listener called when the subscription takes effect, since the lock may have
	 * been released before, and then after each release; on any thread; does not block
	 * @return the subscription; {@code null} if the store cannot signal now
	 */
	default @Nullable Subscription onRelease(String name, Runnable listener) {
		return null;
	}

	/**
	 * Read the locks that all processes hold now. This method waits for the store, and
	 * does not keep it from serving others. The list is not a snapshot: it can miss a
	 * lock that changes its holder or its server meanwhile.
	 * @param prefix what the full names begin with: a namespace, a colon and a brace
	 * @param limit the maximum number of locks
	 * @return the locks, in any order
	 * @throws UnsupportedOperationException if the store cannot list its locks
	 * @throws LockUnavailableException if the store did not answer
	 */
	default List<StoredLock> findAll(String prefix, int limit) {
		throw new UnsupportedOperationException("The backend '" + name() + "' cannot list its locks");
	}

	/**
	 * Read one lock, as {@link #findAll}.
	 * @param name the full name of the lock
	 * @return {@code null} if nobody holds the lock
	 */
	default @Nullable StoredLock find(String name) {
		return findAll(name, 1).stream().findFirst().orElse(null);
	}

	/**
	 * Delete the entry of a lock whose holder may still run, in any process.
	 * @param lock the lock, as {@link #find} has returned it
	 * @return {@code true} if this request deleted the entry; {@code false} if the lock
	 * has another owner by now, or none
	 * @throws UnsupportedOperationException if the store cannot compare the owner and
	 * delete the entry in one step
	 */
	default CompletionStage<Boolean> delete(StoredLock lock) {
		throw new UnsupportedOperationException(
				"The backend '" + name() + "' cannot delete the entry of another process");
	}

	/**
	 * Return whether the store can keep a lock for a name. Its entries must outlive their
	 * process, {@link #acquire} must restart the ttl of the same owner's entry, and
	 * {@link #find}, {@link #resume} and {@link #delete} must work.
	 * @return {@code false} by default
	 */
	default boolean supportsNamedLocks() {
		return false;
	}

	/**
	 * Return an entry in EFFICIENCY that any process may have created. Sends no request.
	 * @param lock the lock, as {@link #find} has returned it
	 * @return the entry, whose requests compare that owner
	 * @throws UnsupportedOperationException if the store has no named locks
	 */
	default LockEntry resume(StoredLock lock) {
		throw new UnsupportedOperationException("The backend '" + name() + "' has no named locks");
	}

	/**
	 * Return whether the store accepts {@linkplain LockAttempt#shared() shared} attempts.
	 * <ul>
	 * <li>Readers as a group hold the lock's ordinary entry, whose owner is
	 * {@link #READERS}. It ends when the last of them has left or expired. Readers whose
	 * group entry was deleted have lost the lock.</li>
	 * <li>Each reader has its own {@link LockEntry} and expiry. A renewal never shortens
	 * it, because several callers of a process may use one entry.</li>
	 * <li>A new reader finds the lock busy while a writer holds it or has
	 * {@linkplain #reserve reserved} it. The answer never names {@link #READERS}.</li>
	 * </ul>
	 * @return {@code false} by default
	 */
	default boolean supportsSharedLocks() {
		return false;
	}

	/**
	 * Keep new readers out for a writer that waits. The reservation does not affect
	 * writers, or readers that hold the lock. Each owner has its own.
	 * @param attempt the lock, the writer, and how long the reservation lasts from now
	 * @return an entry whose release ends the reservation; it is never renewed
	 * @throws UnsupportedOperationException if the store has no shared locks
	 */
	default CompletionStage<LockEntry> reserve(LockAttempt attempt) {
		throw new UnsupportedOperationException("The backend '" + name() + "' has no shared locks");
	}

	/**
	 * Make all later tokens of a lock larger than a number. If another holder has
	 * acquired the lock meanwhile, it may lose the lock.
	 * @param name the full name of the lock
	 * @param token the number
	 * @return completes when the store has answered
	 * @throws UnsupportedOperationException if the store does not let a client choose its
	 * tokens
	 */
	default CompletionStage<?> raiseToken(String name, long token) {
		throw new UnsupportedOperationException("The tokens of the backend '" + name() + "' cannot be raised");
	}

	/**
	 * Check a request that will be made later. The library calls this method at startup
	 * for annotated methods. It does not wait for the store. It logs a WARN if the store
	 * does something else than requested.
	 * @param request a request with ttl and wait time; its key may be an expression
	 * @throws InvalidLockDefinitionException if the store can never serve the request
	 */
	default void validate(LockRequest request) {
	}

	/**
	 * Return whether the health check can acquire a lock from the calling thread.
	 * @return {@code false} if the store depends on the caller, for example on its
	 * tenant, and this thread has none
	 */
	default boolean supportsProbe() {
		return true;
	}

	/**
	 * Called on the thread of a subscriber, whose requests another thread will send. A
	 * store that depends on the thread can report a tenant that does not arrive there.
	 * Must neither block nor throw.
	 */
	default void noteCaller() {
	}

	/**
	 * The time during which a listener is notified.
	 */
	@FunctionalInterface
	interface Subscription extends AutoCloseable {

		/**
		 * End the subscription.
		 */
		@Override
		void close();

	}

}
