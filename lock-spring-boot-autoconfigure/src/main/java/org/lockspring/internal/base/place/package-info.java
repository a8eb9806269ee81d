/**
 * Locks that have entries in two places, so that instances which know only one are
 * excluded.
 */
@NullMarked
package org.lockspring.internal.base.place;

import org.jspecify.annotations.NullMarked;
