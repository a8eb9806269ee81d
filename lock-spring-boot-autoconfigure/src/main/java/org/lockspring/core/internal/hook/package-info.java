/**
 * The points at which other features attach to the engine.
 */
@NullMarked
package org.lockspring.core.internal.hook;

import org.jspecify.annotations.NullMarked;
