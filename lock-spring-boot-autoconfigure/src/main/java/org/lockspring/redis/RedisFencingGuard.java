package org.lockspring.redis;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;

import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.TokenLimit;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.util.ReflectionUtils;

/**
 * Guards data in Redis. A key next to each lock contains its newest fencing token.
 * {@code CORRECTNESS} locks claim their token there when they are acquired, and
 * {@link #writes()} change data only while that claim is the newest.
 * <p>
 * This guard is not auto-configured. Declare it as a bean, and leave
 * {@code lock.fencing.claim-on-acquire} at its default, {@code true}. Otherwise, locks do
 * not claim here, and their writes fail with a {@link LockUnavailableException}.
 * <p>
 * A write needs a claim of exactly its own token. It is therefore also refused if Redis
 * has lost the claim: by eviction, a restart, or a failover to a replica. Whatever Redis
 * forgets, a holder never overwrites what another one has written since its claim. Read
 * from the master, because a replica can return data from before the claim.
 * <p>
 * In a Redis Cluster, the key of the claim has the hash tag of the lock: the lock
 * {@code stock:7} of the application {@code shop} guards the keys that contain
 * <code>{stock:7}</code>.
 *
 * @since 0.1.0
 */
public final class RedisFencingGuard implements FencingGuard, AopInfrastructureBean {

	/**
	 * The default time for which the newest token of a lock is remembered.
	 */
	public static final Duration DEFAULT_RETENTION = Duration.ofDays(7);

	/**
	 * Remembers a token unless there is a newer one. Compares digits, because Lua has no
	 * integers above 2^53. KEYS: claim. ARGV: token, owner, ttl in ms. Returns the newer
	 * claim, or an empty text.
	 */
	private static final RedisScript<byte[]> CLAIM = RedisScript.of("""
			local claim = redis.call('GET', KEYS[1])
			if claim then
			  local newest, owner = string.match(claim, '^(%d+):(.*)$')
			  local isNewer = #newest > #ARGV[1] or (#newest == #ARGV[1] and newest > ARGV[1])
			  if isNewer or (newest == ARGV[1] and owner ~= ARGV[2]) then
			    return claim
			  end
			end
			redis.call('SET', KEYS[1], ARGV[1] .. ':' .. ARGV[2], 'PX', ARGV[3])
			return ''
			""", byte[].class);

	private final StringRedisTemplate redis;

	/** For claims. They block, so that the guard has no connection to close. */
	private final LockCommands commands;

	private final HiddenShards shards;

	private final String retention;

	/**
	 * Create a guard that remembers tokens for a week.
	 * @param connectionFactory the connections to the guarded Redis
	 */
	public RedisFencingGuard(RedisConnectionFactory connectionFactory) {
		this(connectionFactory, DEFAULT_RETENTION);
	}

	/**
	 * Create a guard. Does not connect.
	 * @param connectionFactory the connections to the guarded Redis
	 * @param retention how long a token is remembered after its claim, at least 1 s. It
	 * must be longer than any critical section: writes after that time are refused
	 */
	public RedisFencingGuard(RedisConnectionFactory connectionFactory, Duration retention) {
		if (retention.toSeconds() < 1) {
			throw new InvalidLockDefinitionException("The retention of the fencing guard for Redis",
					retention + " is shorter than one second",
					"Make it longer than the longest critical section, for example 7d");
		}
		this.redis = new StringRedisTemplate(new UnboundConnectionFactory(connectionFactory));
		this.commands = new LockCommands(connectionFactory);
		this.shards = new HiddenShards(connectionFactory);
		this.retention = Long.toString(retention.toMillis());
	}

	@Override
	public boolean supportsProbe() {
		return true;
	}

	/**
	 * {@inheritDoc}
	 * @throws LockUnavailableException if Redis does not answer, or refuses the request
	 */
	@Override
	public void claim(String resource, FencingToken token) {
		String newest;
		try {
			newest = new String(
					this.commands.run(CLAIM, 1, key(resource), token.toString(), token.owner(), this.retention).join(),
					StandardCharsets.UTF_8);
		}
		catch (CompletionException failure) {
			if (!(failure.getCause() instanceof DataAccessException ex)) {
				ReflectionUtils.rethrowRuntimeException(Objects.requireNonNullElse(failure.getCause(), failure));
				throw failure;
			}
			String remedy = RedisFailure.remedy(ex);
			throw new LockUnavailableException("The fencing guard cannot claim '%s' in Redis: %s. %s".formatted(
					resource, RedisFailure.describe(ex),
					(remedy != null) ? remedy : "Check the connection and the server"), ex, remedy == null);
		}
		if (!newest.isEmpty()) {
			throw stale(resource, token, parse(newest));
		}
	}

	/**
	 * Return writes that Redis accepts only while the innermost lease of this thread has
	 * the newest claim.
	 * @return the fenced writes
	 * @throws IllegalStateException if no lock is held here, or if it is held in
	 * EFFICIENCY
	 */
	public FencedRedisWrites writes() {
		LockLease lease = CurrentLock.lease();
		return writes(lease.name(), CurrentLock.fencingToken());
	}

	/**
	 * Return writes for a token that another process has received. Claim it first, and
	 * then read the data that you will change.
	 * @param resource the name of the resource that the token was claimed for; for a
	 * lock, the lock's full name
	 * @param token the claimed token
	 * @return the fenced writes
	 */
	public FencedRedisWrites writes(String resource, FencingToken token) {
		return new FencedRedisWrites(this.redis, this.shards, resource, token);
	}

	static String key(String resource) {
		return resource + ":claim";
	}

	static FencingToken parse(String claim) {
		int end = claim.indexOf(':');
		return new FencingToken(Long.parseLong(claim.substring(0, end)), claim.substring(end + 1));
	}

	static StaleFencingTokenException stale(String resource, FencingToken token, FencingToken newest) {
		return new StaleFencingTokenException(resource, token, newest, newest.isNewerThan(token)
				? "a later acquisition has claimed it, so this lease has ended"
						+ TokenLimit.recovery(token, newest, "delete the resource's key that ends with ':claim'")
				: "two acquisitions have the same token, so the locks do not exclude each other");
	}

}
