package org.lockspring.messaging.internal;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

/**
 * The {@code once} calls that one listener has committed in deliveries that failed later.
 * In the next delivery, such a call is no duplicate of itself: its exception would end
 * the listener before the work that is left. Thread-safe.
 */
final class UnfinishedRuns {

	/** The message of a run may go to another instance, and never return. */
	static final int CAPACITY = 10_000;

	private final Map<String, Run> runs = new LinkedHashMap<>();

	private final Set<Object> uncaught = ConcurrentHashMap.newKeySet();

	synchronized void addAll(Map<String, Run> committed) {
		this.runs.putAll(committed);
		while (this.runs.size() > CAPACITY) {
			this.runs.remove(this.runs.keySet().iterator().next());
		}
	}

	synchronized @Nullable Run take(String key) {
		return this.runs.remove(key);
	}

	/** Note that the exception for a duplicate of a method has ended the listener. */
	void markUncaught(Object method) {
		this.uncaught.add(method);
	}

	/** A listener that catches the exception relies on it, and must keep getting it. */
	boolean isUncaught(Object method) {
		return this.uncaught.contains(method);
	}

}
