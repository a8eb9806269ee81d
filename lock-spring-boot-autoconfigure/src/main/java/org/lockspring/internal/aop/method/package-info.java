/**
 * Turns the annotations of a method into the plan for all of its calls.
 */
@NullMarked
package org.lockspring.internal.aop.method;

import org.jspecify.annotations.NullMarked;
