/**
 * Runs one call of an annotated method under its locks.
 */
@NullMarked
package org.lockspring.internal.aop.call;

import org.jspecify.annotations.NullMarked;
