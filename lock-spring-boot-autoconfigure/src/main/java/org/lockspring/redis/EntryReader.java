package org.lockspring.redis;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.StoredLock;

/**
 * Reads the entries of all processes on one server.
 *
 * @param server runs {@link LockScript#read} with a cursor and a pattern
 */
record EntryReader(BiFunction<String, String, List<?>> server) {

	/**
	 * The owner, the number of a repeated attempt of Redlock, and the token. Another
	 * program may have written anything.
	 */
	private static final Pattern VALUE = Pattern.compile("(.*?)(?:-[2-9])?(?::(\\d{1,18}))?", Pattern.DOTALL);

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
			Matcher value = value(answer.get(i + 1));
			long left = (Long) answer.get(i + 2);
			if (left == UNREADABLE) {
				locks.computeIfAbsent(name, lookUp);
				continue;
			}
			locks.put(name,
					new StoredLock(name, value.group(1), (value.group(2) != null) ? Long.valueOf(value.group(2)) : null,
							(left > 0) ? Duration.ofMillis(left) : null));
		}
		return text(answer.get(0));
	}

	/**
	 * Return the owner in the answer {@link LockScript#BUSY}.
	 */
	static String owner(List<?> busy) {
		return value(busy.get(1)).group(1);
	}

	private static Matcher value(Object value) {
		Matcher matcher = VALUE.matcher(text(value));
		// Matches every text
		matcher.matches();
		return matcher;
	}

	private static String text(Object value) {
		return (value instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8) : value.toString();
	}

}
