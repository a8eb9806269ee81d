/**
 * Queues the callers of each key, and decides when to ask the store.
 */
@NullMarked
package org.lockspring.core.internal.queue;

import org.jspecify.annotations.NullMarked;
