/**
 * The state machine of one lock in one process. It has no thread, clock or store. No API.
 */
@NullMarked
package org.lockspring.internal.base.line;

import org.jspecify.annotations.NullMarked;
