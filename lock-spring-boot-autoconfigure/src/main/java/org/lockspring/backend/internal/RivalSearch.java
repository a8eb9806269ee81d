package org.lockspring.backend.internal;

import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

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

	/**
	 * Return a search that has another result if there are no periods at all.
	 * @param substitute supplies that result
	 * @return the search
	 */
	public RivalSearch orIfEmpty(Supplier<@Nullable LockRun> substitute) {
		return new RivalSearch(this.before, this.limit,
				(runs) -> runs.isEmpty() ? substitute.get() : this.choice.apply(runs));
	}

}
