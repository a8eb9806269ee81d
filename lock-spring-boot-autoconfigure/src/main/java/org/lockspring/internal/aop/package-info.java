/**
 * Applies the annotations. It knows the engine, and none of the features that use them.
 */
@NullMarked
package org.lockspring.internal.aop;

import org.jspecify.annotations.NullMarked;
