package org.lockspring.backend.internal;

import java.time.Instant;
import java.util.List;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;

/**
 * How a {@link RunStore} finds the run of another schedule that counts for the same
 * period as a new run.
 *
 * @param before as for {@link RunStore#latestPeriods}
 * @param limit as for {@link RunStore#latestPeriods}
 * @param choice receives the result of that method, and returns the rival or {@code null}
 */
public record RivalSearch(Instant before, int limit, Function<List<StoredRun>, @Nullable LockRun> choice) {

	/**
	 * Search a store, without keeping other runs waiting.
	 * @param store the store
	 * @param name the name of the runs
	 * @return the rival; {@code null} if there is none
	 */
	public @Nullable LockRun in(RunStore store, String name) {
		return this.choice.apply(store.latestPeriods(name, this.before, this.limit));
	}

}
