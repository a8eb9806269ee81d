/**
 * The rows of the {@code jdbc} backend.
 */
@NullMarked
package org.lockspring.jdbc.internal.lock;

import org.jspecify.annotations.NullMarked;
