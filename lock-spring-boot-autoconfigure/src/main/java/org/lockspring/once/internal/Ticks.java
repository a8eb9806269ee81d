package org.lockspring.once.internal;

import java.time.Instant;
import java.time.OffsetDateTime;

import org.jspecify.annotations.Nullable;

/**
 * The moments at which periods begin.
 */
@FunctionalInterface
public interface Ticks {

	/** Return the first tick after a time; {@code null} if there is none. */
	@Nullable OffsetDateTime after(Instant time);

}
