/**
 * The library's connection pools, which it derives from those of the application.
 */
@NullMarked
package org.lockspring.internal.pool;

import org.jspecify.annotations.NullMarked;
