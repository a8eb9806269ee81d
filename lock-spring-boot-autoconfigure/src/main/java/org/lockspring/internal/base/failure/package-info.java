/**
 * Marks and translates the exceptions of a lock.
 */
@NullMarked
package org.lockspring.internal.base.failure;

import org.jspecify.annotations.NullMarked;
