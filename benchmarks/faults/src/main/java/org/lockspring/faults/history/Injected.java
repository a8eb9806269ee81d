package org.lockspring.faults.history;

import org.jspecify.annotations.Nullable;

/**
 * A fault that was injected.
 *
 * @param text what it was
 * @param begun when, by {@link System#nanoTime()}
 * @param ended when it was over
 * @param absent the worker whose keys the others must take over meanwhile, if any
 * @param silent whether every worker must get locks meanwhile, on new connections
 */
public record Injected(String text, long begun, long ended, @Nullable String absent, boolean silent) {

	public Injected(String text, long begun, long ended, @Nullable String absent) {
		this(text, begun, ended, absent, false);
	}

}
