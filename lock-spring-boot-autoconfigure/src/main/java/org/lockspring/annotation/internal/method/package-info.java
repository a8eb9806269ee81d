/**
 * Reads a method's annotations, plans its locks, and evaluates their keys.
 */
@NullMarked
package org.lockspring.annotation.internal.method;

import org.jspecify.annotations.NullMarked;
