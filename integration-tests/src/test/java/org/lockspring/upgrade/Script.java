package org.lockspring.upgrade;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.lockspring.upgrade.SmallProgram.Outcome;

/**
 * Tells the beans of a {@link SmallProgram} what happens to the current call, and counts
 * what they do.
 */
public final class Script {

	final Map<String, Integer> counts = new ConcurrentHashMap<>();

	final ThreadLocal<String> tenant = new ThreadLocal<>();

	/** How often an aspect has started in this call without ending. */
	final AtomicInteger depth = new AtomicInteger();

	volatile Outcome outcome = Outcome.DONE;

	/** Return how often something has happened in this call. */
	int count(String event) {
		return this.counts.merge(event, 1, Integer::sum);
	}

	public boolean allowsCall() {
		count("pre-authorization");
		return this.outcome != Outcome.DENIED;
	}

	public boolean allowsResult() {
		count("post-authorization");
		return this.outcome != Outcome.RESULT_DENIED;
	}

}
