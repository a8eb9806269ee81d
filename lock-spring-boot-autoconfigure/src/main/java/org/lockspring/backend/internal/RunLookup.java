package org.lockspring.backend.internal;

import java.time.Instant;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;

/**
 * The answer to {@link RunStore#lookUp}.
 *
 * @param now as from {@link RunStore#now}
 * @param found the rival, or else the committed run of {@code forever}. If it is
 * {@code null}, there is no rival, but the transaction may still find that run
 */
public record RunLookup(Instant now, @Nullable LockRun found) {

}
