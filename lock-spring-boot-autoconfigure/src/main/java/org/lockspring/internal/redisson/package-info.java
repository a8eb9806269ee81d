/**
 * Adds Redisson's {@code RLock} to each lock, for a rolling deployment.
 */
@NullMarked
package org.lockspring.internal.redisson;

import org.jspecify.annotations.NullMarked;
