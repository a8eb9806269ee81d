/**
 * Applies the annotations to beans, and checks their use at startup.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.annotation;

import org.jspecify.annotations.NullMarked;
