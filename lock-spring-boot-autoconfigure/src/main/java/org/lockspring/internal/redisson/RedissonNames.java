package org.lockspring.internal.redisson;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.backend.StoredNames;
import org.lockspring.core.LeaseEvent;

/**
 * Finds the name of the RLock for a name in the store. The name of a long key has only
 * its hash, so such a key is remembered while callers wait for it.
 */
final class RedissonNames {

	private final Map<String, LongKey> longKeys = new ConcurrentHashMap<>();

	private final StoredNames names;

	private final String prefix;

	RedissonNames(String namespace, String prefix) {
		this.names = new StoredNames(namespace);
		this.prefix = prefix;
	}

	String ofKey(String key) {
		return this.prefix + key;
	}

	/** Return {@code null} for a long key that no caller waits for. */
	@Nullable String ofStored(String name) {
		if (!isHashed(name)) {
			return ofKey(this.names.key(name));
		}
		LongKey known = this.longKeys.get(name);
		return (known != null) ? ofKey(known.key()) : null;
	}

	private boolean isHashed(String name) {
		return !this.names.of(this.names.key(name)).equals(name);
	}

	/** Return what has to receive the events of a caller. */
	Consumer<LeaseEvent> observe(LockRequest request) {
		Map<String, String> hashed = new HashMap<>();
		for (int permit = 1; permit <= request.permits(); permit++) {
			String key = (permit > 1) ? request.key() + "#" + permit : request.key();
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
