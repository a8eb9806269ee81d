/**
 * Decides which fencing guards apply to an application.
 */
@NullMarked
package org.lockspring.internal.guard;

import org.jspecify.annotations.NullMarked;
