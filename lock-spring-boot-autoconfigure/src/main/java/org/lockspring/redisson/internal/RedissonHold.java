package org.lockspring.redisson.internal;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.internal.EntryPair;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.PrivateMember;
import org.redisson.RedissonObject;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;
import org.redisson.client.codec.LongCodec;
import org.redisson.client.protocol.RedisCommands;
import org.redisson.command.CommandAsyncExecutor;

import org.springframework.core.NestedExceptionUtils;

/**
 * One holder of an {@link RLock}, who excludes every kind of lock with that name. All
 * kinds keep a hash under the name. Read and write locks look only at its field
 * {@code mode}, and the others only at whether it exists. A holder therefore acquires the
 * plain lock, and then adds that field.
 * <p>
 * It always names a lease time: the watchdog would keep a lock whose lease has ended. No
 * method blocks.
 */
final class RedissonHold implements LockEntry {

	/**
	 * KEYS: the lock. ARGV: the holder's field, the ttl in ms or 0. Returns 1 if only the
	 * holder has the lock, 0 if nobody does, and -1 otherwise. If another kind of lock
	 * has got in, the holder leaves it the hash, which Redisson's unlock would delete.
	 */
	private static final String CONFIRM = """
			if redis.pcall('hexists', KEYS[1], ARGV[1]) ~= 1 then
			  return -redis.call('exists', KEYS[1])
			end
			local own = redis.call('hget', KEYS[1], 'mode') == 'write' and 2 or 1
			if redis.call('hlen', KEYS[1]) > own then
			  redis.call('hdel', KEYS[1], ARGV[1])
			  if redis.call('hlen', KEYS[1]) == redis.call('hexists', KEYS[1], 'mode') then
			    redis.call('del', KEYS[1])
			  end
			  return -1
			end
			redis.call('hmset', KEYS[1], ARGV[1], 1, 'mode', 'write')
			if ARGV[2] ~= '0' then
			  redis.call('pexpire', KEYS[1], ARGV[2])
			end
			return 1
			""";

	private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

	/** A lease is not bound to a thread, and no thread has a negative id. */
	private final long id = ThreadLocalRandom.current().nextLong(Long.MIN_VALUE, 0);

	private final RLock lock;

	/** Their callers wait on channels of their own. */
	private final List<RLock> otherKinds;

	private final String storedName;

	private final String field;

	/**
	 * Unlike an RScript, it does not map the name again, on a thread without the tenant.
	 */
	private final CommandAsyncExecutor commands;

	private final LibraryThreads blocking;

	/** Create a holder that holds nothing yet, for the tenant of the calling thread. */
	RedissonHold(RedissonClient client, String name, LibraryThreads blocking) {
		// No other holder may use this object, because it remembers a lease time
		this.lock = client.getLock(name);
		this.otherKinds = List.of(client.getReadWriteLock(name).writeLock(), client.getFairLock(name));
		this.commands = (CommandAsyncExecutor) PrivateMember.REDISSON_COMMANDS.get(this.lock)
			.orElseThrow(() -> new InvalidLockDefinitionException(RedissonNames.PROPERTY,
					"the RedissonClient returns an unknown kind of lock, " + this.lock.getClass().getName(),
					"Mark a client from Redisson.create as @Primary, or upgrade the lock library"));
		this.storedName = ((RedissonObject) this.lock).getRawName();
		this.field = client.getId() + ":" + this.id;
		this.blocking = blocking;
	}

	/** Return whether the client's NameMapper has given both the same name. */
	boolean isOfSameLock(RedissonHold other) {
		return this.storedName.equals(other.storedName);
	}

	/** Return whether anybody holds the lock. */
	CompletableFuture<Boolean> isLocked() {
		return translated(this.lock.isLockedAsync());
	}

	/** Acquire the lock without waiting, or complete what {@link #lock} has begun. */
	CompletableFuture<Boolean> tryLock(Duration ttl) {
		return translated(EntryPair.send(() -> lock(Duration.ZERO, ttl))
			.thenCompose((locked) -> locked ? confirm(ttl).thenApply(Ownership.HELD::equals)
					: CompletableFuture.completedFuture(false)));
	}

	/**
	 * Acquire or re-enter the plain lock, which does not exclude readers and writers yet.
	 */
	CompletableFuture<Boolean> lock(Duration waitTime, Duration ttl) {
		return this.lock.tryLockAsync(waitTime.toMillis(), ttl.toMillis(), TimeUnit.MILLISECONDS, this.id)
			.toCompletableFuture();
	}

	@Override
	public @Nullable FencingToken fencingToken() {
		return null;
	}

	@Override
	public CompletableFuture<Ownership> renew(Duration ttl) {
		return translated(confirm(ttl));
	}

	@Override
	public CompletableFuture<Ownership> release() {
		return translated(confirm(Duration.ZERO)
			.thenCompose((found) -> (found == Ownership.HELD) ? unlock() : CompletableFuture.completedFuture(found)));
	}

	private CompletableFuture<Ownership> confirm(Duration ttl) {
		return EntryPair
			.<Long>send(() -> this.commands.evalWriteAsync(this.storedName, LongCodec.INSTANCE, RedisCommands.EVAL_LONG,
					CONFIRM, List.of(this.storedName), this.field, ttl.toMillis()))
			.thenApply((found) -> {
				if (found < 0) {
					wakeOtherKinds();
				}
				return (found > 0) ? Ownership.HELD : (found < 0) ? Ownership.TAKEN : Ownership.EXPIRED;
			});
	}

	private CompletableFuture<Ownership> unlock() {
		return this.lock.unlockAsync(this.id).toCompletableFuture().thenApply((done) -> {
			wakeOtherKinds();
			return Ownership.HELD;
		})
			.exceptionallyCompose(
					(ex) -> (NestedExceptionUtils.getMostSpecificCause(ex) instanceof IllegalMonitorStateException)
							? CompletableFuture.completedFuture(Ownership.EXPIRED)
							: CompletableFuture.failedFuture(ex));
	}

	/** Unlocking a lock that is free only notifies its waiters, and fails otherwise. */
	private void wakeOtherKinds() {
		for (RLock kind : this.otherKinds) {
			var unused = EntryPair.send(() -> kind.unlockAsync(this.id));
		}
	}

	/**
	 * Release the lock that a request without a response may have acquired, or may still
	 * acquire. After the ttl, Redis does that.
	 */
	void withdraw(Duration ttl) {
		withdraw(FIRST_PAUSE, ttl);
	}

	private void withdraw(Duration pause, Duration ttl) {
		var unused = release().whenComplete((found, ex) -> {
			if (found != Ownership.HELD && pause.compareTo(ttl) < 0) {
				this.blocking.schedule(pause, () -> withdraw(pause.multipliedBy(2), ttl));
			}
		});
	}

	private static <T> CompletableFuture<T> translated(CompletionStage<T> request) {
		return request.toCompletableFuture()
			.exceptionallyCompose((ex) -> CompletableFuture.failedFuture(unavailable(ex)));
	}

	private static boolean isOtherData(Throwable cause) {
		return cause.getClass() == RedisException.class
				&& String.valueOf(cause.getMessage()).contains("WRONGTYPE Operation");
	}

	/** Redisson's own message contains the key, which may be user input. */
	static LockUnavailableException unavailable(Throwable failure) {
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
		String problem = isOtherData(cause)
				? "Redis has other data under its name, such as a semaphore or a cached value. List only the names of RLocks"
				: "Redisson failed with " + cause.getClass().getSimpleName() + ". Check the RedissonClient's server";
		// Redisson has a subclass for each error that may pass
		return new LockUnavailableException("The RLock of a lock is unavailable (lock.redisson.names): " + problem,
				cause, cause.getClass() != RedisException.class);
	}

}
