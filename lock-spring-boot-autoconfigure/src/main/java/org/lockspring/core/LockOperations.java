package org.lockspring.core;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockHolder;
import org.lockspring.LockKeyException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.internal.hook.Permits;
import org.lockspring.core.internal.section.TriedCallback;
import org.lockspring.fencing.StaleFencingTokenException;

/**
 * Runs code under a distributed lock. {@link LockTemplate} implements this interface, and
 * has examples and the defaults. Tests can stub this interface.
 * <p>
 * Locks are reentrant inside a callback: a nested call for the same key uses the
 * callback's lease and token, without a request to the store. The outermost call releases
 * the lock. A lease from {@link #acquire} or {@link #acquireDetached} is different: its
 * key is busy even for the thread that acquired it, unless the nested call runs inside
 * {@link org.lockspring.CurrentLock#with}.
 * <p>
 * If a lock is acquired inside an open transaction, that transaction stores the fencing
 * token, and the lock is released only after its commit or rollback. If the critical
 * section is one transaction, prefer
 * {@link org.lockspring.transaction.LockedTransactionTemplate}.
 *
 * @since 0.1.0
 */
public interface LockOperations {

	/**
	 * Run a callback under a lock. If the callback throws an exception, the caller
	 * receives that exception, and a failure of the lock is added to it as a suppressed
	 * one. If the loss of the lock has caused the exception, this method can throw
	 * another one that explains it. Only {@link LockOutcomeUnknownException} means that
	 * something may be committed although the lock was lost.
	 * <p>
	 * The lock is released when the callback ends. If the caller has an open transaction,
	 * the lock is released after that transaction has ended instead.
	 * <p>
	 * If the callback returns an unfinished future, the lock lasts until that completes.
	 * For a {@code CompletableFuture}, the caller receives a new one, as from
	 * {@link #executeAsync}. A result that would work after the release, such as a
	 * {@code Stream} or a publisher, is refused: for the latter, use
	 * {@link ReactiveLockTemplate}.
	 * @param request the request for the lock
	 * @param callback the callback
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the result of the callback
	 * @throws E if the callback throws it
	 * @throws LockNotAcquiredException if the lock was busy for the whole wait time, or
	 * the waiting thread was interrupted
	 * @throws LockUnavailableException if the store did not answer or refused the
	 * request, or the application is shutting down. With
	 * {@code lock.efficiency.on-unavailable=run}, an outage lets the callback run without
	 * its EFFICIENCY lock instead
	 * @throws StaleFencingTokenException if the database refused the token
	 * @throws LockOutcomeUnknownException in CORRECTNESS, if the lock was lost while the
	 * callback ran, and the callback was not one fenced transaction
	 * @throws LockLostException in CORRECTNESS, if the lock was lost before the
	 * callback's transaction could commit, or if the caller re-enters a lock that it has
	 * lost
	 * @throws InvalidLockDefinitionException if the caller holds the lock in EFFICIENCY
	 * and requests CORRECTNESS, if no store supports the mode, or if the result is
	 * refused
	 */
	<T extends @Nullable Object, E extends Throwable> T execute(LockRequest request, LockCallback<T, E> callback)
			throws E;

	/**
	 * Run an action that has no result under a lock. This method calls
	 * {@link #execute(LockRequest, LockCallback)}, and throws the same exceptions. For an
	 * action that throws a checked exception, use that method and return {@code null}.
	 * @param request the request for the lock
	 * @param action the action, which receives the lease
	 * @throws LockNotAcquiredException if the lock was busy for the whole wait time
	 * @since 0.1.0
	 */
	@SuppressWarnings("NullAway") // NullAway ignores the nullable type argument
	default void executeWithoutResult(LockRequest request, Consumer<LockLease> action) {
		this.<@Nullable Void, RuntimeException>execute(request, (lease) -> {
			action.accept(lease);
			return null;
		});
	}

	/**
	 * Run a callback under a lock, unless the lock is busy.
	 * @param request the request for the lock
	 * @param callback the callback
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the result of the callback; empty if the lock was busy for the whole wait
	 * time, or if the callback returned {@code null}
	 * @throws E if the callback throws it
	 * @throws LockNotAcquiredException if the waiting thread was interrupted
	 * @throws LockUnavailableException as {@link #execute}
	 * @throws LockLostException as {@link #execute}
	 */
	<T, E extends Throwable> Optional<T> tryExecute(LockRequest request, LockCallback<@Nullable T, E> callback)
			throws E;

	/**
	 * Run a callback under a lock, and hold the lock until the stage that the callback
	 * returns is complete. This method blocks until the lock is acquired. The lease is
	 * bound to the calling thread only while the callback itself runs.
	 * <p>
	 * Other threads that work for the stage have to run with
	 * {@link org.lockspring.CurrentLock#with}. Otherwise, their transactions are not
	 * fenced. The completion of a stage does not stop its work: after {@code orTimeout}
	 * or {@code cancel}, the work has to check {@link LockLease#isValid()}.
	 * @param request the request for the lock
	 * @param callback the callback, which must not return {@code null}
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return a future that completes like the stage, after the lock was released. In
	 * CORRECTNESS, it fails with {@link LockOutcomeUnknownException} when
	 * {@link #execute} would throw it. To cancel or complete the future neither stops the
	 * work nor releases the lock
	 * @throws E if the callback throws it, which releases the lock
	 * @throws LockNotAcquiredException as {@link #execute}
	 * @throws LockUnavailableException as {@link #execute}
	 */
	default <T extends @Nullable Object, E extends Throwable> CompletableFuture<T> executeAsync(LockRequest request,
			LockCallback<? extends CompletionStage<T>, E> callback) throws E {
		return executeAllAsync(List.of(request), callback);
	}

	/**
	 * Run a callback as {@link #executeAsync(LockRequest, LockCallback)}, unless the lock
	 * is busy.
	 * @param request the request for the lock
	 * @param callback the callback, which must not return {@code null}
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the future; empty if the lock was busy for the whole wait time
	 * @throws E if the callback throws it, which releases the lock
	 * @throws LockUnavailableException as {@link #execute}
	 */
	default <T extends @Nullable Object, E extends Throwable> Optional<CompletableFuture<T>> tryExecuteAsync(
			LockRequest request, LockCallback<? extends CompletionStage<T>, E> callback) throws E {
		TriedCallback<? extends CompletionStage<T>, E> tried = new TriedCallback<>(callback);
		try {
			return Optional.of(executeAsync(request, tried));
		}
		catch (LockNotAcquiredException ex) {
			return tried.skipped(ex);
		}
	}

	/**
	 * Acquire a lock that the caller has to close, for example with
	 * {@code try}-with-resources. Any thread may close the lease. Until then, the lease
	 * is bound to the calling thread and fences the transactions of that thread. A
	 * further call for the same key finds the lock busy, even on that thread, unless it
	 * runs inside {@link org.lockspring.CurrentLock#with}.
	 * @param request the request for the lock
	 * @return the lease
	 * @throws LockNotAcquiredException if the lock was busy for the whole wait time
	 * @throws LockUnavailableException if the store did not answer or refused the request
	 * @throws StaleFencingTokenException if the database refused the new token
	 */
	LockLease acquire(LockRequest request);

	/**
	 * Acquire a lock for code that runs on other threads. Unlike {@link #acquire}, this
	 * method does not bind the lease to the calling thread, and it never re-enters a
	 * lock: a lock that the caller already holds is busy.
	 * @param request the request for the lock
	 * @return the lease. Run code under it with {@link org.lockspring.CurrentLock#with},
	 * and close it on any thread
	 * @throws LockNotAcquiredException as {@link #acquire}
	 * @throws LockUnavailableException as {@link #acquire}
	 * @throws StaleFencingTokenException as {@link #acquire}
	 * @throws UnsupportedOperationException if an implementation other than
	 * {@link LockTemplate} does not override this method
	 */
	default LockLease acquireDetached(LockRequest request) {
		throw new UnsupportedOperationException(getClass().getName() + " must implement acquireDetached for this call");
	}

	/**
	 * Acquire a lock that the caller has to close, unless the lock is busy.
	 * @param request the request for the lock
	 * @return the lease; empty if the lock was busy for the whole wait time
	 * @throws LockNotAcquiredException if the waiting thread was interrupted
	 * @throws LockUnavailableException as {@link #acquire}
	 */
	Optional<LockLease> tryAcquire(LockRequest request);

	/**
	 * Ask the store who holds a lock, for example to show it to a user. The lock may have
	 * been released when this method returns. If several callers can hold the lock, each
	 * permit has a key of its own, for example {@code import} and {@code import#2}.
	 * @param key the key of the lock
	 * @return the holder; empty if nobody holds the lock, or if it belongs to a
	 * transaction
	 * @throws LockKeyException if the key is blank
	 * @throws LockUnavailableException if the store did not answer
	 * @throws UnsupportedOperationException if an implementation other than
	 * {@link LockTemplate} does not override this method
	 */
	default Optional<LockHolder> findHolder(String key) {
		throw new UnsupportedOperationException(getClass().getName() + " must implement findHolder for this call");
	}

	/**
	 * Ask the store whether any instance holds a lock, for example to disable a button.
	 * The answer may be out of date when this method returns, so it cannot replace an
	 * acquisition. For a key with several permits, use {@link #availablePermits}.
	 * @param key the key of the lock
	 * @return whether a call or a {@linkplain NamedLocks name} holds the lock, or it is
	 * kept for its {@code minHold}
	 * @throws LockKeyException if the key is blank
	 * @throws LockUnavailableException if the store did not answer
	 * @throws UnsupportedOperationException as {@link #findHolder}, or with the backend
	 * 'transaction', whose locks no query shows
	 */
	default boolean isLocked(String key) {
		return findHolder(key).isPresent();
	}

	/**
	 * Ask the store how many permits of a lock in EFFICIENCY are free. The result is an
	 * estimate while callers come and go.
	 * @param key the key of the lock
	 * @param permits the number of permits that its callers use, 1 to 100
	 * @return from zero to that number
	 * @throws LockKeyException if the key is blank
	 * @throws IllegalArgumentException if the number is out of its range
	 * @throws LockUnavailableException if the store did not answer
	 * @throws UnsupportedOperationException as {@link #findHolder}
	 */
	default int availablePermits(String key, int permits) {
		LockRequest request = LockRequest.of(key).withPermits(permits);
		return (int) Permits.keys(request.key(), request.permits())
			.stream()
			.filter((permit) -> findHolder(permit).isEmpty())
			.count();
	}

	/**
	 * Run a callback under several locks. The caller acquires all locks or none, and
	 * callers that request the same locks in another order do not block each other. Each
	 * lock is renewed on its own and can be lost on its own.
	 * @param requests at least one request. If two requests have the same key, the one in
	 * CORRECTNESS applies. The shortest wait time applies to all locks
	 * @param callback the callback, which receives the lease of the last key in sort
	 * order. {@link org.lockspring.CurrentLock#lease(String)} returns the others
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the result of the callback
	 * @throws E if the callback throws it
	 * @throws LockKeyException if there is no request, or the call exceeds the
	 * {@link CallLimits}
	 * @throws LockNotAcquiredException as {@link #execute}, for a key that was busy
	 * @throws LockUnavailableException as {@link #execute}
	 * @throws LockLostException as {@link #execute}
	 */
	<T extends @Nullable Object, E extends Throwable> T executeAll(List<LockRequest> requests,
			LockCallback<T, E> callback) throws E;

	/**
	 * Run a callback under several locks as {@link #executeAll}, and hold them until the
	 * stage that the callback returns is complete, as {@link #executeAsync}.
	 * @param requests as {@link #executeAll}
	 * @param callback the callback, which must not return {@code null}
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return as {@link #executeAsync}
	 * @throws E if the callback throws it
	 * @throws LockNotAcquiredException as {@link #executeAll}
	 * @throws LockUnavailableException as {@link #execute}
	 */
	<T extends @Nullable Object, E extends Throwable> CompletableFuture<T> executeAllAsync(List<LockRequest> requests,
			LockCallback<? extends CompletionStage<T>, E> callback) throws E;

	/**
	 * Run a callback under a lock in EFFICIENCY, with the defaults of
	 * {@link LockRequest#of}. By default, this method does not wait for a busy lock.
	 * @param key the key of the lock
	 * @param callback the callback
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the result of the callback
	 * @throws E if the callback throws it
	 * @throws LockKeyException if the key is blank
	 * @throws LockNotAcquiredException if the lock was busy for the whole wait time
	 * @throws LockUnavailableException if the store did not answer or refused the request
	 * @see #execute(LockRequest, LockCallback)
	 */
	default <T extends @Nullable Object, E extends Throwable> T execute(String key, LockCallback<T, E> callback)
			throws E {
		return execute(LockRequest.of(key), callback);
	}

	/**
	 * Run an action that has no result under a lock in EFFICIENCY. This method calls
	 * {@link #execute(String, LockCallback)}, and throws the same exceptions.
	 * @param key the key of the lock
	 * @param action the action, which receives the lease
	 * @throws LockKeyException if the key is blank
	 * @throws LockNotAcquiredException if the lock was busy for the whole wait time
	 * @since 0.1.0
	 * @see #executeWithoutResult(LockRequest, Consumer)
	 */
	@SuppressWarnings("NullAway") // NullAway ignores the nullable type argument
	default void executeWithoutResult(String key, Consumer<LockLease> action) {
		this.<@Nullable Void, RuntimeException>execute(key, (lease) -> {
			action.accept(lease);
			return null;
		});
	}

	/**
	 * Run a callback under a lock in EFFICIENCY, unless the lock is busy.
	 * @param key the key of the lock
	 * @param callback the callback
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the result of the callback; empty if the lock was busy, or if the callback
	 * returned {@code null}
	 * @throws E if the callback throws it
	 * @throws LockKeyException if the key is blank
	 * @see #tryExecute(LockRequest, LockCallback)
	 */
	default <T, E extends Throwable> Optional<T> tryExecute(String key, LockCallback<@Nullable T, E> callback)
			throws E {
		return tryExecute(LockRequest.of(key), callback);
	}

	/**
	 * Run a callback under a lock in EFFICIENCY, and hold the lock until its stage is
	 * complete.
	 * @param key the key of the lock
	 * @param callback the callback, which must not return {@code null}
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return a future that completes like the stage, after the lock was released
	 * @throws E if the callback throws it
	 * @throws LockKeyException if the key is blank
	 * @throws LockNotAcquiredException if the lock was busy for the whole wait time
	 * @throws LockUnavailableException if the store did not answer or refused the request
	 * @see #executeAsync(LockRequest, LockCallback)
	 */
	default <T extends @Nullable Object, E extends Throwable> CompletableFuture<T> executeAsync(String key,
			LockCallback<? extends CompletionStage<T>, E> callback) throws E {
		return executeAsync(LockRequest.of(key), callback);
	}

	/**
	 * Acquire a lock in EFFICIENCY that the caller has to close.
	 * @param key the key of the lock
	 * @return the lease
	 * @throws LockKeyException if the key is blank
	 * @throws LockNotAcquiredException if the lock was busy for the whole wait time
	 * @throws LockUnavailableException if the store did not answer or refused the request
	 * @see #acquire(LockRequest)
	 */
	default LockLease acquire(String key) {
		return acquire(LockRequest.of(key));
	}

	/**
	 * Acquire a lock in EFFICIENCY that the caller has to close, unless it is busy.
	 * @param key the key of the lock
	 * @return the lease; empty if the lock was busy
	 * @throws LockKeyException if the key is blank
	 * @see #tryAcquire(LockRequest)
	 */
	default Optional<LockLease> tryAcquire(String key) {
		return tryAcquire(LockRequest.of(key));
	}

}
