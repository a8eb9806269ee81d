package org.lockspring.internal;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Remembers the result of a lookup. No caller waits for the lookup of another, because it
 * may be an event loop: callers that arrive together each look up, and all get the first
 * result. So a lookup must create nothing that needs closing. A failure is not kept.
 */
public final class Memo<T> implements Supplier<T> {

	private final AtomicReference<@Nullable T> result = new AtomicReference<>();

	private final Supplier<T> lookup;

	private Memo(Supplier<T> lookup) {
		this.lookup = lookup;
	}

	public static <T> Supplier<T> of(Supplier<T> lookup) {
		return new Memo<>(lookup);
	}

	/** As {@code computeIfAbsent} of a concurrent map, but outside of its lock. */
	public static <K, V> V in(Map<K, V> results, K key, Function<K, V> lookup) {
		V known = results.get(key);
		if (known != null) {
			return known;
		}
		V found = lookup.apply(key);
		return Objects.requireNonNullElse(results.putIfAbsent(key, found), found);
	}

	@Override
	public T get() {
		T known = this.result.get();
		if (known != null) {
			return known;
		}
		T found = this.lookup.get();
		return Objects.requireNonNullElse(this.result.compareAndExchange(null, found), found);
	}

}
