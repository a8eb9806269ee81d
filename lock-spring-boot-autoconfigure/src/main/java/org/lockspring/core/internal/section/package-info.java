/**
 * Acquires a call's locks, runs its critical section, and chooses the outcome.
 */
@NullMarked
package org.lockspring.core.internal.section;

import org.jspecify.annotations.NullMarked;
