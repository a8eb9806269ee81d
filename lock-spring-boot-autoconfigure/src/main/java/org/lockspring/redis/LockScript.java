package org.lockspring.redis;

import java.util.List;

import org.springframework.data.redis.core.script.RedisScript;

/**
 * The scripts for locks on one Redis. Each is idempotent for its arguments, because
 * clients repeat commands after a reconnect, and uses keys of one slot only. None has a
 * shebang, so that a server whose memory is full still renews and releases locks. Redis
 * does not roll back, so every command that can be refused precedes the one that sets the
 * entry. While its slot migrates, a script fails as soon as it uses a key that it has
 * deleted or emptied, so none does that.
 * <p>
 * A sharding proxy routes a script by its first key, so that is always the entry. The
 * proxy of Alibaba Cloud accepts only literal commands and {@code KEYS[n]} in a call.
 */
final class LockScript {

	static final long NOT_PUBLISHED = 2;

	/**
	 * Returns a list: the negative number of milliseconds until the entry of another
	 * owner expires, or 0 if it never expires, and the value of the entry.
	 */
	static final String BUSY = """
			local left = redis.call('PTTL', KEYS[1])
			return { left < 0 and 0 or -math.max(left, 1), held }
			""";

	/**
	 * Sets an entry without a token. KEYS: entry. ARGV: owner, ttl in ms, optionally the
	 * exact value of an entry to replace. Returns a list with 1 if the entry belongs to
	 * the owner, otherwise the result of {@link #BUSY}.
	 */
	@SuppressWarnings("rawtypes")
	static final RedisScript<List> ACQUIRE = RedisScript.of("""
			local held = redis.call('GET', KEYS[1])
			if not held or held == ARGV[1] or held == ARGV[3] then
			  redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
			  return { 1 }
			end
			""" + BUSY, List.class);

	/**
	 * Sets an entry with a token. The token is larger than the last one and than the
	 * server's clock in microseconds, so tokens rise as long as the counter survives or
	 * the clock does not step back. KEYS: entry, counter. ARGV: owner, ttl in ms, the
	 * counter's ttl in ms, the exact value of an entry to replace or an empty text, the
	 * number of tokens. Returns a list with the last token, which the entry has too, if
	 * the entry belongs to the owner, otherwise the result of {@link #BUSY}. The token is
	 * formatted in two halves, because the Lua of jedis-mock writes a large number with
	 * an exponent.
	 */
	@SuppressWarnings("rawtypes")
	static final RedisScript<List> ACQUIRE_FENCED = RedisScript.of("""
			local held = redis.call('GET', KEYS[1])
			if held and string.sub(held, 1, #ARGV[1] + 1) == ARGV[1] .. ':' then
			  redis.call('PEXPIRE', KEYS[1], ARGV[2])
			  return { tonumber(string.sub(held, #ARGV[1] + 2)) }
			end
			if not held or held == ARGV[4] then
			  local time = redis.call('TIME')
			  local now = time[1] * 1000000 + time[2]
			  local last = tonumber(redis.call('GET', KEYS[2]) or 0)
			  local token = last and math.floor(math.max(last, now)) + ARGV[5]
			  if not (token and token < 9007199254740992) then
			    return redis.error_reply('WRONGTYPE the fence counter is not a usable number')
			  end
			  local high = math.floor(token / 100000000)
			  local low = token - high * 100000000
			  local digits = high > 0 and string.format('%d%08d', high, low) or string.format('%d', low)
			  redis.call('SET', KEYS[2], digits, 'PX', ARGV[3])
			  redis.call('SET', KEYS[1], ARGV[1] .. ':' .. digits, 'PX', ARGV[2])
			  return { token }
			end
			""" + BUSY, List.class);

	/**
	 * Raises a counter. KEYS: entry, counter. ARGV: the least value, the counter's ttl in
	 * ms.
	 */
	static final RedisScript<Long> RAISE = RedisScript.of("""
			if tonumber(redis.call('GET', KEYS[2]) or 0) < tonumber(ARGV[1]) then
			  redis.call('SET', KEYS[2], ARGV[1], 'PX', ARGV[2])
			end
			return 1
			""", Long.class);

	/**
	 * Sets the ttl of an entry. KEYS: entry. ARGV: its exact value, ttl in ms. Returns 1
	 * if the entry has this value, 0 if there is no entry, -1 if it has another value.
	 */
	static final RedisScript<Long> RENEW = RedisScript.of("""
			local held = redis.call('GET', KEYS[1])
			if held == ARGV[1] then
			  return redis.call('PEXPIRE', KEYS[1], ARGV[2])
			end
			return held and -1 or 0
			""", Long.class);

	/**
	 * Does the same for many entries. KEYS: entries. ARGV: for each entry its exact value
	 * and ttl in ms. Returns a list with the result of {@link #RENEW} for each entry, or
	 * the text of an error, which does not affect the other entries.
	 */
	@SuppressWarnings("rawtypes")
	static final RedisScript<List> RENEW_ALL = RedisScript.of("""
			local answers = {}
			for i = 1, #KEYS do
			  KEYS[1] = KEYS[i]
			  local answer = redis.pcall('GET', KEYS[1])
			  if answer == ARGV[2 * i - 1] then
			    answer = redis.pcall('PEXPIRE', KEYS[1], ARGV[2 * i])
			  elseif type(answer) ~= 'table' then
			    answer = answer and -1 or 0
			  end
			  answers[i] = type(answer) == 'table' and answer.err or answer
			end
			return answers
			""", List.class);

	/**
	 * Deletes the entry of an owner and publishes the release. The token is not compared,
	 * because the answer that contained it may have been lost. KEYS: entry. ARGV: owner,
	 * the channel or an empty text. Returns as {@link #RENEW}, but {@link #NOT_PUBLISHED}
	 * if the entry was deleted and the user may not publish.
	 */
	static final RedisScript<Long> RELEASE = RedisScript.of("""
			local held = redis.call('GET', KEYS[1])
			if held and (held == ARGV[1] or string.sub(held, 1, #ARGV[1] + 1) == ARGV[1] .. ':') then
			  redis.call('DEL', KEYS[1])
			  if ARGV[2] ~= '' and type(redis.pcall('PUBLISH', ARGV[2], '')) == 'table' then
			    return 2
			  end
			  return 1
			end
			return held and -1 or 0
			""", Long.class);

	/**
	 * Reads a part of all entries, for 1000 keys at a time so that others do not wait.
	 * KEYS: a key on the server to read. ARGV: the cursor of {@code SCAN}, the pattern of
	 * the names. Returns a list: the next cursor, and the name, the value and the ttl in
	 * ms of each entry. The ttl is -3 if this server refuses to read the key, as while it
	 * imports the key's slot.
	 */
	@SuppressWarnings("rawtypes")
	private static final RedisScript<List> READ_ALL = RedisScript.of("""
			local found = redis.call('SCAN', ARGV[1], 'MATCH', ARGV[2], 'COUNT', 1000)
			local answer = { found[1] }
			for _, key in ipairs(found[2]) do
			  local held = redis.pcall('GET', key)
			  if type(held) == 'string' then
			    answer[#answer + 1] = key
			    answer[#answer + 1] = held
			    answer[#answer + 1] = redis.call('PTTL', key)
			  elseif held then
			    answer[#answer + 1] = key
			    answer[#answer + 1] = ''
			    answer[#answer + 1] = -3
			  end
			end
			return answer
			""", List.class);

	/** Reads one entry. KEYS: entry. Returns as {@link #READ_ALL}. */
	@SuppressWarnings("rawtypes")
	private static final RedisScript<List> READ_ONE = RedisScript.of("""
			local held = redis.pcall('GET', KEYS[1])
			if type(held) ~= 'string' then
			  return { '0' }
			end
			return { '0', KEYS[1], held, redis.call('PTTL', KEYS[1]) }
			""", List.class);

	/** Looks entries up. KEYS: entries. Returns a list with 1 or 0 for each. */
	@SuppressWarnings("rawtypes")
	static final RedisScript<List> EXIST = RedisScript.of("""
			local answers = {}
			for i = 1, #KEYS do
			  KEYS[1] = KEYS[i]
			  answers[i] = type(redis.pcall('GET', KEYS[1])) == 'string' and 1 or 0
			end
			return answers
			""", List.class);

	private LockScript() {
	}

	/** Return the script that reads from a cursor, or one entry if that is empty. */
	@SuppressWarnings("rawtypes")
	static RedisScript<List> read(String cursor) {
		return cursor.isEmpty() ? READ_ONE : READ_ALL;
	}

	/**
	 * Return the digits of a number to which a counter may be raised. A counter beyond
	 * 2^53 would be of no use, and one that is far too large could never be lowered.
	 */
	static String counter(long token) {
		if (token >= 1L << 52) {
			throw new IllegalArgumentException("A fencing counter in Redis cannot be raised to " + token);
		}
		return Long.toString(token);
	}

}
