/**
 * Checks the annotated methods of all beans at startup.
 */
@NullMarked
package org.lockspring.internal.aop.check;

import org.jspecify.annotations.NullMarked;
