/**
 * Adds Redisson's {@code RLock} to the listed locks, for a rolling deployment.
 */
@NullMarked
package org.lockspring.internal.redisson;

import org.jspecify.annotations.NullMarked;
