package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockUnavailableException;
import org.lockspring.TrackedLease;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;

/**
 * Writes to Redis that are part of a critical section. The script that changes the data
 * compares the fencing token first. If it is not the newest one, nothing is written.
 * <p>
 * Keys and values are texts, as in a {@link StringRedisTemplate}. The writes take effect
 * at once, and do not become part of a Redis transaction ({@code MULTI}). In a Redis
 * Cluster and behind a sharding proxy, each key must contain the hash tag of the lock.
 * <p>
 * All methods throw a {@link StaleFencingTokenException} if a later holder has claimed,
 * and a {@link LockUnavailableException} if Redis does not know the claim. Nothing is
 * written then. A {@link DataAccessException} means that the write has failed in Redis,
 * or, if no answer came, that it may have been executed.
 *
 * @since 0.1.0
 */
public final class FencedRedisWrites {

	/**
	 * Precedes every script. The last argument is the claim. Its key follows the script's
	 * first one, by which a proxy routes. See {@link LockScript} for the form of calls.
	 */
	private static final String CHECK = """
			local claim = redis.call('GET', KEYS[CLAIM])
			table.remove(KEYS, CLAIM)
			if claim ~= table.remove(ARGV) then
			  return redis.error_reply('FENCED ' .. (claim or 'nothing'))
			end
			""";

	private static final Pattern REFUSED = Pattern.compile("FENCED (?:nothing|(\\d+:.*))");

	private static final RedisScript<Long> NOTHING = RedisScript.of("return 1", Long.class);

	private static final RedisScript<Long> DELETE = RedisScript.of("""
			local sum = 0
			for i = 1, #KEYS do
			  KEYS[1] = KEYS[i]
			  sum = sum + redis.call('DEL', KEYS[1])
			end
			return sum
			""", Long.class);

	private static final RedisScript<Long> PUT_HASH = RedisScript.of("""
			for i = 1, #ARGV, 2 do
			  redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 1])
			end
			return 1
			""", Long.class);

	private static final RedisScript<Long> DELETE_HASH = RedisScript.of("""
			local sum = 0
			for i = 1, #ARGV do
			  sum = sum + redis.call('HDEL', KEYS[1], ARGV[i])
			end
			return sum
			""", Long.class);

	/** Reads the number again, since Lua would round one above 2^53. */
	private static final RedisScript<String> INCREMENT = RedisScript
		.of("redis.call('INCRBY', KEYS[1], ARGV[1]) return redis.call('GET', KEYS[1])", String.class);

	private static final RedisScript<String> INCREMENT_HASH = RedisScript.of("""
			redis.call('HINCRBY', KEYS[1], ARGV[1], ARGV[2])
			return redis.call('HGET', KEYS[1], ARGV[1])
			""", String.class);

	private final StringRedisTemplate redis;

	private final HiddenShards shards;

	private final String resource;

	private final FencingToken token;

	/** Another thread may use this object. */
	private final List<LockLease> leases = CurrentLock.leases();

	FencedRedisWrites(StringRedisTemplate redis, HiddenShards shards, String resource, FencingToken token) {
		this.redis = redis;
		this.shards = shards;
		this.resource = resource;
		this.token = token;
	}

	private static RedisScript<Long> setWith(String arguments) {
		return RedisScript.of("return redis.call('SET', KEYS[1], " + arguments + ") and 1 or 0", Long.class);
	}

	/**
	 * Set a value without a ttl.
	 * @param key the key
	 * @param value the value
	 */
	public void set(String key, String value) {
		execute(setWith("ARGV[1]"), List.of(key), value);
	}

	/**
	 * Set a value with a ttl.
	 * @param key the key
	 * @param value the value
	 * @param ttl the time to live, at least 1 ms
	 */
	public void set(String key, String value, Duration ttl) {
		execute(setWith("ARGV[1], 'PX', ARGV[2]"), List.of(key), value, ttl.toMillis());
	}

	/**
	 * Set a value without a ttl if the key does not exist.
	 * @param key the key
	 * @param value the value
	 * @return whether the key did not exist
	 */
	public boolean setIfAbsent(String key, String value) {
		return isOne(execute(setWith("ARGV[1], 'NX'"), List.of(key), value));
	}

	/**
	 * Set a value with a ttl if the key does not exist.
	 * @param key the key
	 * @param value the value
	 * @param ttl the time to live, at least 1 ms
	 * @return whether the key did not exist
	 */
	public boolean setIfAbsent(String key, String value, Duration ttl) {
		return isOne(execute(setWith("ARGV[1], 'NX', 'PX', ARGV[2]"), List.of(key), value, ttl.toMillis()));
	}

	private static boolean isOne(@Nullable Long answer) {
		return answer != null && answer == 1;
	}

	/**
	 * Add to the number that a key contains, or to zero if it does not exist.
	 * @param key the key
	 * @param delta the number to add, which may be negative
	 * @return the new number
	 */
	public long increment(String key, long delta) {
		return Long.parseLong(Objects.requireNonNull(execute(INCREMENT, List.of(key), delta)));
	}

	/**
	 * Delete keys.
	 * @param keys the keys
	 * @return the number of keys that existed
	 */
	public long delete(String... keys) {
		return Objects.requireNonNull(execute(DELETE, List.of(keys)));
	}

	/**
	 * Set fields of a hash. Others remain as they are.
	 * @param key the key of the hash
	 * @param fields the values by the names of their fields
	 */
	public void putHash(String key, Map<String, String> fields) {
		execute(PUT_HASH, List.of(key),
				fields.entrySet().stream().flatMap((field) -> Stream.of(field.getKey(), field.getValue())).toArray());
	}

	/**
	 * Add to the number that a field of a hash contains, or to zero if it does not exist.
	 * @param key the key of the hash
	 * @param field the name of the field
	 * @param delta the number to add, which may be negative
	 * @return the new number
	 */
	public long incrementHash(String key, String field, long delta) {
		return Long.parseLong(Objects.requireNonNull(execute(INCREMENT_HASH, List.of(key), field, delta)));
	}

	/**
	 * Delete fields of a hash.
	 * @param key the key of the hash
	 * @param fields the names of the fields
	 * @return the number of fields that existed
	 */
	public long deleteHash(String key, String... fields) {
		return Objects.requireNonNull(execute(DELETE_HASH, List.of(key), (Object[]) fields));
	}

	/**
	 * Run a script, with the check in front of it.
	 * @param script a script without a shebang line
	 * @param keys the keys that the script uses
	 * @param args the arguments, which become texts
	 * @param <T> the type of the result, as for
	 * {@link StringRedisTemplate#execute(RedisScript, List, Object...)}
	 * @return the result of the script; {@code null} if it has none
	 */
	public <T> @Nullable T execute(RedisScript<T> script, List<String> keys, Object... args) {
		try {
			if (keys.size() > 1 && this.shards.exist(this.resource)) {
				// The script would write these keys on the server of the first one
				keys.stream().skip(1).distinct().forEach((key) -> send(NOTHING, List.of(key)));
			}
			T result = send(script, keys, args);
			TrackedLease.recordWrite(this.leases);
			return result;
		}
		catch (DataAccessException ex) {
			throw translate(ex);
		}
	}

	private <T> @Nullable T send(RedisScript<T> script, List<String> keys, Object... args) {
		int position = Math.min(1, keys.size());
		List<String> allKeys = new ArrayList<>(keys);
		allKeys.add(position, RedisFencingGuard.key(this.resource));
		Object[] allArgs = Stream.concat(Arrays.stream(args).map(String::valueOf), Stream.of(claim())).toArray();
		Class<T> type = script.getResultType();
		String text = CHECK.replace("CLAIM", Integer.toString(position + 1)) + script.getScriptAsString();
		RedisScript<T> fenced = (type != null) ? RedisScript.of(text, type) : RedisScript.of(text);
		return this.redis.execute(fenced, allKeys, allArgs);
	}

	/** Return whether the claim is on the server that its own key leads to. */
	private boolean isClaimed() {
		try {
			return isOne(send(NOTHING, List.of()));
		}
		catch (DataAccessException ex) {
			return false;
		}
	}

	private IllegalArgumentException onAnotherServer(DataAccessException failure) {
		return new IllegalArgumentException(
				("Nothing was written. In a Redis Cluster and behind a sharding proxy, the keys that lock '%s' guards "
						+ "must contain its hash tag: %s. twemproxy also needs the setting hash_tag: \"{}\"")
					.formatted(this.resource, this.resource.replaceFirst("[^{]*", "")),
				failure);
	}

	private String claim() {
		return this.token + ":" + this.token.owner();
	}

	private RuntimeException translate(DataAccessException failure) {
		String message = String.valueOf(NestedExceptionUtils.getMostSpecificCause(failure).getMessage());
		Matcher refused = REFUSED.matcher(message);
		if (refused.find()) {
			String claim = refused.group(1);
			FencingToken newest = (claim != null) ? RedisFencingGuard.parse(claim) : null;
			if (newest != null && newest.value() >= this.token.value()) {
				return RedisFencingGuard.stale(this.resource, this.token, newest);
			}
			if (isClaimed()) {
				return onAnotherServer(failure);
			}
			return new LockUnavailableException(
					("Nothing was written, because Redis does not know that '%s' was claimed "
							+ "with token %s. Either it has lost the claim, and you can repeat the call, or nobody has claimed: "
							+ "declare the RedisFencingGuard as a bean, and do not set lock.fencing.claim-on-acquire=false")
						.formatted(this.resource, this.token),
					failure, true);
		}
		if (RedisFailure.CROSS_SLOT.isIn(failure)) {
			return onAnotherServer(failure);
		}
		// The script may have written before it failed, or its response may be lost
		TrackedLease.recordWrite(this.leases);
		return failure;
	}

}
