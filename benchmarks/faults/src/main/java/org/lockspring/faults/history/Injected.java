package org.lockspring.faults.history;

import org.jspecify.annotations.Nullable;

/**
 * A fault that was injected.
 *
 * @param text what it was
 * @param begun when, by {@link System#nanoTime()}
 * @param ended when it was over
 * @param absent the worker whose keys the others must take over meanwhile, if any
 */
public record Injected(String text, long begun, long ended, @Nullable String absent) {

}
