/**
 * Identifies the locks that only decide whether a call is let in.
 */
@NullMarked
package org.lockspring.internal.base.gate;

import org.jspecify.annotations.NullMarked;
