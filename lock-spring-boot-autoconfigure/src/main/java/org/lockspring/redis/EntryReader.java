package org.lockspring.redis;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.StoredLock;

/**
 * Reads the entries of all processes on one server.
 *
 * @param server runs {@link LockScript#read} with a cursor and a pattern
 */
record EntryReader(BiFunction<String, String, List<?>> server) {

	private static final int MAX_TOKEN_DIGITS = 18;

	private static final Pattern SPECIAL = Pattern.compile("[*?\\[\\]\\\\]");

	private static final long UNREADABLE = -3;

	/**
	 * Read the entries whose names begin with a prefix, up to a limit.
	 * @param lookUp finds an entry that the server has, but does not let a script read
	 */
	Collection<StoredLock> readAll(String prefix, int limit, Function<String, @Nullable StoredLock> lookUp) {
		String pattern = SPECIAL.matcher(prefix).replaceAll("\\\\$0") + "*}";
		// SCAN may return a key twice
		Map<String, StoredLock> locks = new LinkedHashMap<>();
		String cursor = "0";
		do {
			cursor = read(cursor, pattern, locks, lookUp);
		}
		while (!cursor.equals("0") && locks.size() < limit);
		return locks.values();
	}

	/** Read the only entry that the server looks for. */
	@Nullable StoredLock readOne() {
		Map<String, StoredLock> locks = new LinkedHashMap<>();
		read("", "", locks, (name) -> null);
		return locks.values().stream().findFirst().orElse(null);
	}

	private String read(String cursor, String pattern, Map<String, StoredLock> locks,
			Function<String, @Nullable StoredLock> lookUp) {
		List<?> answer = this.server.apply(cursor, pattern);
		for (int i = 1; i < answer.size(); i += 3) {
			String name = text(answer.get(i));
			long left = (Long) answer.get(i + 2);
			if (left == UNREADABLE) {
				locks.computeIfAbsent(name, lookUp);
				continue;
			}
			locks.put(name, parse(name, text(answer.get(i + 1)), left));
		}
		return text(answer.get(0));
	}

	/**
	 * Return the owner in the answer {@link LockScript#BUSY}.
	 */
	static String owner(List<?> busy) {
		return ownerIn(busy.get(1));
	}

	/** Return the owner in the value of an entry. */
	static String ownerIn(Object value) {
		return parse("", text(value), 0).owner();
	}

	/**
	 * Split a value into the owner, the number of a repeated attempt of Redlock, and the
	 * token. Another program may have written anything. A pattern would take most of the
	 * time of a long list.
	 */
	private static StoredLock parse(String name, String value, long left) {
		int digits = value.length();
		while (digits > 0 && isBetween(value.charAt(digits - 1), '0', '9')) {
			digits--;
		}
		boolean fenced = digits < value.length() && value.length() - digits <= MAX_TOKEN_DIGITS
				&& value.startsWith(":", digits - 1);
		int end = fenced ? digits - 1 : value.length();
		boolean repeated = value.startsWith("-", end - 2) && isBetween(value.charAt(end - 1), '2', '9');
		return new StoredLock(name, value.substring(0, repeated ? end - 2 : end),
				fenced ? Long.valueOf(value.substring(digits)) : null, (left > 0) ? Duration.ofMillis(left) : null);
	}

	private static boolean isBetween(char c, char first, char last) {
		return c >= first && c <= last;
	}

	private static String text(Object value) {
		return (value instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8) : value.toString();
	}

}
