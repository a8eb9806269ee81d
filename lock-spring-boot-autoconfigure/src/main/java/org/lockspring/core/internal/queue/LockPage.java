package org.lockspring.core.internal.queue;

import java.util.List;

/**
 * A part of a list of locks. The other locks are counted, but not described.
 *
 * @param <T> the description of a lock
 * @param locks the locks of the page
 * @param total the length of the whole list
 * @param capped whether a store may have more locks than were read
 */
public record LockPage<T>(List<T> locks, int total, boolean capped) {
}
