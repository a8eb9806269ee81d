/**
 * Parses, checks and evaluates key expressions.
 */
@NullMarked
package org.lockspring.internal.aop.key;

import org.jspecify.annotations.NullMarked;
