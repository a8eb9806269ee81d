package org.lockspring.redisson.internal;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.hook.Permits;

import org.springframework.util.PatternMatchUtils;

/**
 * Knows which locks have an RLock, and its name. The name of a long key in the store has
 * only its hash, so such a key is remembered while callers wait for it.
 */
final class RedissonNames {

	static final String PROPERTY = "lock.redisson.names";

	private final Map<String, LongKey> longKeys = new ConcurrentHashMap<>();

	private final StoredNames names;

	private final String prefix;

	private final String[] patterns;

	RedissonNames(String namespace, String prefix, List<String> patterns) {
		this.names = new StoredNames(namespace);
		this.prefix = prefix;
		this.patterns = patterns.stream().map(String::strip).toArray(String[]::new);
		for (String pattern : this.patterns) {
			if (pattern.replace("*", "").isEmpty()) {
				throw new InvalidLockDefinitionException(PROPERTY,
						"'" + pattern + "' names no RLock, and an RLock would damage other data of the same name",
						"List the names that old instances pass to getLock, such as stock:*,import");
			}
			if (!pattern.startsWith(prefix)) {
				throw new InvalidLockDefinitionException(PROPERTY,
						"'" + pattern + "' does not begin with lock.redisson.name-prefix, as each RLock's name does",
						"List whole names, such as " + prefix + pattern);
			}
		}
	}

	/** Return the name of a key's RLock, or {@code null} if it is not listed. */
	@Nullable String rlock(String key) {
		String name = this.prefix + key;
		return PatternMatchUtils.simpleMatch(this.patterns, name) ? name : null;
	}

	/**
	 * Return the key of a stored name, or {@code null} for a long one without callers.
	 */
	@Nullable String key(String name) {
		if (!isHashed(name)) {
			return this.names.key(name);
		}
		LongKey known = this.longKeys.get(name);
		return (known != null) ? known.key() : null;
	}

	private boolean isHashed(String name) {
		return !this.names.of(this.names.key(name)).equals(name);
	}

	/** Return what has to receive the events of a caller. */
	Consumer<LeaseEvent> observe(LockRequest request) {
		Map<String, String> hashed = new HashMap<>();
		for (String key : Permits.keys(request.key(), request.permits())) {
			String name = this.names.of(key);
			if (isHashed(name)) {
				hashed.put(name, key);
			}
		}
		AtomicBoolean waiting = new AtomicBoolean();
		return (event) -> {
			boolean waits = event == LeaseEvent.WAITING;
			if (waiting.getAndSet(waits) != waits) {
				hashed.forEach((name, key) -> count(name, key, waits ? 1 : -1));
			}
		};
	}

	private void count(String name, String key, int change) {
		this.longKeys.compute(name, (same, known) -> {
			int callers = change + ((known != null) ? known.callers() : 0);
			return (callers > 0) ? new LongKey(key, callers) : null;
		});
	}

	private record LongKey(String key, int callers) {
	}

}
