package org.lockspring.core.internal.queue;

import java.time.Duration;

/**
 * How long a process may keep a lock among its own callers.
 *
 * @param enabled whether it hands over locks
 * @param maxConsecutive how often it hands over a lock before it releases it
 * @param maxTime how long after the acquisition it can still hand over a lock
 */
public record Limits(boolean enabled, int maxConsecutive, Duration maxTime) {
}
