package org.lockspring.assumption.internal;

import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.lockspring.LockHolder;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.hook.LeaderKeys;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.sql.internal.Blockage;
import org.lockspring.sql.internal.BlockedLocks;

/**
 * The check behind the health indicators.
 *
 * @param template whose callers may wait
 * @param stores asks the stores
 * @param assumptions knows which stores are in use, and what does not hold
 * @param guards supplies the guards at which every CORRECTNESS lock claims its token
 * @param blocked the keys whose callers fail although the stores work
 */
public record LockHealth(LockTemplate template, StoreProbe stores, LockAssumptions assumptions,
		Supplier<List<FencingGuard>> guards, BlockedLocks blocked) {

	/** The status if locks work, but an assumption does not hold, or a key is blocked. */
	public static final String DEGRADED = "DEGRADED";

	/** The message in the log if the check itself fails. */
	public static final String UNKNOWN = "The health of the locks is unknown";

	/** A health request has no parameter for the length of its lists. */
	private static final int MAX_LISTED = 100;

	/**
	 * Acquire and release a lock in each store.
	 * @param status receives codes, of which the last one counts
	 * @param details receives the name and the value of each detail
	 */
	public void check(Consumer<String> status, BiConsumer<String, Object> details) {
		List<String> unmet = this.assumptions.unmet().stream().map(LockAssumptions.Result::statement).toList();
		status.accept(unmet.isEmpty() ? "UP" : DEGRADED);
		if (!unmet.isEmpty()) {
			details.accept("unmetAssumptions", unmet.stream().limit(MAX_LISTED).toList());
		}
		if (unmet.size() > MAX_LISTED) {
			details.accept("unmetAssumptionsTotal", unmet.size());
		}
		List<Blockage> blockages = this.blocked.list();
		if (!blockages.isEmpty()) {
			// Not DOWN: all other keys work, and every instance has the same blockage
			status.accept(DEGRADED);
			details.accept("blockedLocks", "%d blocked by an open transaction, the first since %s: see /actuator/locks"
				.formatted(blockages.size(), blockages.get(0).since().truncatedTo(ChronoUnit.SECONDS)));
		}
		this.stores.probe(this.assumptions.modes(), this.guards.get()).forEach((store, failure) -> {
			details.accept(store, failure.map(Throwable::getMessage).orElse("grants locks"));
			failure.ifPresent((reason) -> status.accept("DOWN"));
		});
		this.template.locks()
			.stream()
			// A follower always waits
			.filter((lock) -> lock.heldBy() != null && !LeaderKeys.contains(lock.key()))
			.max(Comparator.comparing(LocalLock::elapsed))
			.ifPresent((lock) -> details.accept("longestWait", describe(lock)));
	}

	private static String describe(LocalLock lock) {
		String caller = lock.caller().isEmpty() ? "thread '" + lock.thread() + "'" : lock.caller();
		// The user of a named lock is as private as its key
		LockHolder holder = lock.heldBy();
		return "%s has waited for %d s: the lock is held by %s".formatted(caller, lock.elapsed().toSeconds(),
				(holder != null && holder.name() != null) ? "a named user" : holder);
	}

}
