/**
 * The meters that observations alone do not provide.
 */
@NullMarked
package org.lockspring.observation.internal;

import org.jspecify.annotations.NullMarked;
