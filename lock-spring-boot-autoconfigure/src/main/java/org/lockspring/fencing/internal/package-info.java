/**
 * The code that the fences share: the limits of tokens, stored owners and conflicts.
 */
@NullMarked
package org.lockspring.fencing.internal;

import org.jspecify.annotations.NullMarked;
