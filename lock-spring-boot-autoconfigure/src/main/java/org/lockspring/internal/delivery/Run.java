package org.lockspring.internal.delivery;

import org.jspecify.annotations.Nullable;

/**
 * A committed call of a {@code once} method.
 *
 * @param result what it has returned
 */
public record Run(@Nullable Object result) {
}
