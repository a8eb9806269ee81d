package org.lockspring.redis;

import java.util.List;

import org.lockspring.backend.LockBackend;

import org.springframework.data.redis.core.script.RedisScript;

/**
 * The scripts for shared locks, under the rules of {@link LockScript}. Readers hold the
 * ordinary entry together. Beside it, a sorted set has each reader with its end, in
 * milliseconds of the server's clock. Another one has the writers that wait.
 * <p>
 * KEYS: entry, readers, writers. ARGV: owner, ttl in ms, the channel or an empty text.
 * {@link #RENEW} and {@link #RELEASE} do not get the writers: while a slot migrates,
 * Redis refuses a script that names an absent key beside others.
 */
final class ReaderScript {

	private static final String ENTRY = "local GROUP = '" + LockBackend.READERS + "'\n" + """
			local held = redis.call('GET', KEYS[1])
			""";

	/** Lua would write a number as large as a time with an exponent. */
	private static final String CLOCK = """
			local time = redis.call('TIME')
			local now = time[1] * 1000 + math.floor(time[2] / 1000)
			local function digits(number)
			  local high = math.floor(number / 100000000)
			  local low = number - high * 100000000
			  return high > 0 and string.format('%d%08d', high, low) or string.format('%d', low)
			end
			""";

	private static final String START = CLOCK + ENTRY;

	/** Sets {@code own} to the end of the owner, if that is a valid reader. */
	private static final String OWN = START + """
			local own = held == GROUP and tonumber(redis.call('ZSCORE', KEYS[2], ARGV[1]) or 0) or 0
			own = own > now and own
			""";

	/**
	 * Lets the set end with the last reader, and sets {@code left} to that time. A valid
	 * reader must be in the set.
	 */
	private static final String FOLLOW_READERS = """
			redis.call('ZREMRANGEBYSCORE', KEYS[2], '-inf', digits(now))
			local left = tonumber(redis.call('ZREVRANGE', KEYS[2], 0, 0, 'WITHSCORES')[2]) - now
			redis.call('PEXPIRE', KEYS[2], digits(left))
			""";

	private static final String PROLONG = """
			redis.call('ZADD', KEYS[2], digits(math.max(own or 0, now + ARGV[2])), ARGV[1])
			""" + FOLLOW_READERS;

	/** Adds a reader. Returns as {@link LockScript#ACQUIRE}. */
	@SuppressWarnings("rawtypes")
	static final RedisScript<List> ACQUIRE = RedisScript
		.of(OWN + "if held and held ~= GROUP then\n" + LockScript.BUSY + """
				end
				local writer = redis.call('ZREVRANGE', KEYS[3], 0, 0, 'WITHSCORES')
				if not own and writer[2] and tonumber(writer[2]) > now then
				  return { now - tonumber(writer[2]), writer[1] }
				end
				if not held then
				  redis.call('DEL', KEYS[2])
				end
				""" + PROLONG + """
				redis.call('SET', KEYS[1], GROUP, 'PX', digits(left))
				return { 1 }
				""", List.class);

	private static final String REQUIRE_OWN = OWN + """
			if not own then
			  return (held and held ~= GROUP) and -1 or 0
			end
			""";

	/**
	 * Prolongs a reader. Returns as {@link LockScript#RENEW}. A full server accepts
	 * {@code ZADD} only after another write, hence the removal of nothing.
	 */
	static final RedisScript<Long> RENEW = RedisScript.of(REQUIRE_OWN + """
			redis.call('ZREM', KEYS[2], '')
			""" + PROLONG + """
			return redis.call('PEXPIRE', KEYS[1], digits(left))
			""", Long.class);

	/** The half of {@link #RENEW} for the set. KEYS: readers. */
	static final RedisScript<Long> RENEW_IN_SET = RedisScript.of(CLOCK + """
			local own = tonumber(redis.call('ZSCORE', KEYS[1], ARGV[1]) or 0)
			if own <= now then
			  return 0
			end
			redis.call('ZREM', KEYS[1], '')
			""" + PROLONG.replace("KEYS[2]", "KEYS[1]") + "return 1", Long.class);

	/** The other half, which never shortens the entry. KEYS: entry. */
	static final RedisScript<Long> RENEW_ENTRY = RedisScript.of(ENTRY + """
			if held ~= GROUP then
			  return held and -1 or 0
			end
			if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then
			  redis.call('PEXPIRE', KEYS[1], ARGV[2])
			end
			return 1
			""", Long.class);

	/** Returns as {@link #RENEW} for a reader that is not in the set. KEYS: entry. */
	static final RedisScript<Long> EXPLAIN_LOSS = RedisScript.of(ENTRY + """
			return (held and held ~= GROUP) and -1 or 0
			""", Long.class);

	private static final String PUBLISH = """
			if ARGV[3] ~= '' and type(redis.pcall('PUBLISH', ARGV[3], '')) == 'table' then
			  return 2
			end
			return 1
			""";

	/** Removes a reader. Returns as {@link LockScript#RELEASE}. */
	static final RedisScript<Long> RELEASE = RedisScript.of(REQUIRE_OWN + """
			local second = redis.call('ZREVRANGE', KEYS[2], 1, 1, 'WITHSCORES')
			if second[2] and tonumber(second[2]) > now then
			  redis.call('ZREM', KEYS[2], ARGV[1])
			""" + FOLLOW_READERS + """
			  return redis.call('PEXPIRE', KEYS[1], digits(left))
			end
			redis.call('DEL', KEYS[2])
			redis.call('DEL', KEYS[1])
			""" + PUBLISH, Long.class);

	/** Adds a writer that waits, also on a full server, as {@link #RENEW} does. */
	static final RedisScript<Long> RESERVE = RedisScript.of(START + """
			redis.call('ZREM', KEYS[3], '')
			redis.call('ZADD', KEYS[3], digits(now + ARGV[2]), ARGV[1])
			redis.call('ZREMRANGEBYSCORE', KEYS[3], '-inf', digits(now))
			if redis.call('PTTL', KEYS[3]) < tonumber(ARGV[2]) then
			  redis.call('PEXPIRE', KEYS[3], ARGV[2])
			end
			return 1
			""", Long.class);

	/**
	 * Removes a writer that waits, and wakes the readers unless a writer holds the lock.
	 */
	static final RedisScript<Long> CANCEL = RedisScript.of(START + """
			redis.call('ZREM', KEYS[3], ARGV[1])
			if held and held ~= GROUP then
			  return 1
			end
			""" + PUBLISH, Long.class);

	private ReaderScript() {
	}

}
