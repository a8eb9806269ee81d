package org.lockspring.kotlin

import kotlin.jvm.optionals.getOrNull
import org.lockspring.LockLease
import org.lockspring.LockRequest
import org.lockspring.core.LockOperations

/**
 * Runs an action under a lock in `EFFICIENCY`. The lock has the ttl `lock.ttl` (30
 * seconds by default) and the wait time `lock.wait-time` (zero by default).
 *
 * The action cannot suspend, because the lock is bound to the calling thread. Annotate a
 * suspending function with `@DistributedLock` instead.
 * @param key the key of the lock
 * @param action receives the lease
 * @return the result of the action
 * @throws org.lockspring.LockKeyException if the key is blank
 * @throws org.lockspring.LockNotAcquiredException if the lock was busy for the whole wait time
 * @throws org.lockspring.LockUnavailableException if the store did not answer
 * @see LockOperations.execute
 * @since 0.1.0
 */
fun <T> LockOperations.withLock(key: String, action: (LockLease) -> T): T = withLock(LockRequest.of(key), action)

/**
 * Runs an action under a lock.
 * @param request the request for the lock
 * @param action receives the lease
 * @return the result of the action
 * @throws org.lockspring.LockNotAcquiredException if the lock was busy for the whole wait time
 * @throws org.lockspring.LockUnavailableException if the store did not answer
 * @see LockOperations.execute
 * @since 0.1.0
 */
fun <T> LockOperations.withLock(request: LockRequest, action: (LockLease) -> T): T =
    execute<T, RuntimeException>(request) { lease -> action(lease) }

/**
 * Runs an action under a lock in `EFFICIENCY`, unless the lock is busy.
 * @param key the key of the lock
 * @param action receives the lease
 * @return the result of the action; `null` if the lock was busy for the whole wait time,
 * or if the action returned `null`
 * @throws org.lockspring.LockKeyException if the key is blank
 * @throws org.lockspring.LockUnavailableException if the store did not answer
 * @see LockOperations.tryExecute
 * @since 0.1.0
 */
fun <T : Any> LockOperations.tryWithLock(key: String, action: (LockLease) -> T?): T? =
    tryWithLock(LockRequest.of(key), action)

/**
 * Runs an action under a lock, unless the lock is busy.
 * @param request the request for the lock
 * @param action receives the lease
 * @return the result of the action; `null` if the lock was busy for the whole wait time,
 * or if the action returned `null`
 * @throws org.lockspring.LockUnavailableException if the store did not answer
 * @see LockOperations.tryExecute
 * @since 0.1.0
 */
fun <T : Any> LockOperations.tryWithLock(request: LockRequest, action: (LockLease) -> T?): T? =
    tryExecute<T, RuntimeException>(request) { lease -> action(lease) }.getOrNull()
