package org.lockspring.assumption.internal;

import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.lockspring.LockHolder;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;

/**
 * The check behind the health indicators.
 *
 * @param template whose callers may wait
 * @param stores asks the stores
 * @param assumptions knows which stores are in use, and what does not hold
 * @param guards supplies the guards at which every CORRECTNESS lock claims its token
 */
public record LockHealth(LockTemplate template, StoreProbe stores, LockAssumptions assumptions,
		Supplier<List<FencingGuard>> guards) {

	/** The status if locks work, but an assumption behind them does not hold. */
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
		this.stores.probe(this.assumptions.modes(), this.guards.get()).forEach((store, failure) -> {
			details.accept(store, failure.map(Throwable::getMessage).orElse("grants locks"));
			failure.ifPresent((reason) -> status.accept("DOWN"));
		});
		this.template.locks()
			.stream()
			.filter((lock) -> lock.heldBy() != null)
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
