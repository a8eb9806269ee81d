package org.lockspring.actuate;

import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

import org.lockspring.assumption.LockAssumptions;
import org.lockspring.assumption.StoreProbe;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

/**
 * Acquires and releases a lock in each store that the application uses. The health is
 * {@code DOWN} if a store does not grant locks, and {@code DEGRADED} if an assumption
 * behind the locks does not hold. By default, Spring Boot ignores {@code DEGRADED} when
 * it aggregates the health of an application or group.
 * <p>
 * The details also name the holder for which a caller of this instance has waited
 * longest. They never contain a key.
 *
 * @since 0.1.0
 */
public final class LockHealthIndicator extends AbstractHealthIndicator implements AopInfrastructureBean {

	/**
	 * Locks work, but an assumption behind them does not hold.
	 */
	public static final Status DEGRADED = new Status("DEGRADED");

	/** A health request has no parameter for the length of its lists. */
	private static final int MAX_LISTED = 100;

	private final LockTemplate template;

	private final StoreProbe stores;

	private final LockAssumptions assumptions;

	private final Supplier<List<FencingGuard>> guards;

	/**
	 * Create an indicator that claims no fencing token.
	 * @param template whose callers may wait
	 * @param stores asks the stores
	 * @param assumptions knows which stores are in use, and what does not hold
	 */
	public LockHealthIndicator(LockTemplate template, StoreProbe stores, LockAssumptions assumptions) {
		this(template, stores, assumptions, List::of);
	}

	/**
	 * Create an indicator that is also {@code DOWN} if a fencing token cannot be claimed.
	 * @param template whose callers may wait
	 * @param stores asks the stores
	 * @param assumptions knows which stores are in use, and what does not hold
	 * @param guards supplies the guards at which every CORRECTNESS lock claims its token
	 */
	public LockHealthIndicator(LockTemplate template, StoreProbe stores, LockAssumptions assumptions,
			Supplier<List<FencingGuard>> guards) {
		super("The health of the locks is not known");
		this.template = template;
		this.stores = stores;
		this.assumptions = assumptions;
		this.guards = guards;
	}

	@Override
	protected void doHealthCheck(Health.Builder builder) {
		List<String> unmet = this.assumptions.unmet().stream().map(LockAssumptions.Result::statement).toList();
		builder.up();
		if (!unmet.isEmpty()) {
			builder.status(DEGRADED).withDetail("unmetAssumptions", unmet.stream().limit(MAX_LISTED).toList());
		}
		if (unmet.size() > MAX_LISTED) {
			builder.withDetail("unmetAssumptionsTotal", unmet.size());
		}
		this.stores.probe(this.assumptions.modes(), this.guards.get()).forEach((store, failure) -> {
			builder.withDetail(store, failure.map(Throwable::getMessage).orElse("grants locks"));
			failure.ifPresent((reason) -> builder.down());
		});
		this.template.locks()
			.stream()
			.filter((lock) -> lock.heldBy() != null)
			.max(Comparator.comparing(LocalLock::elapsed))
			.ifPresent((lock) -> builder.withDetail("longestWait", describe(lock)));
	}

	private static String describe(LocalLock lock) {
		String caller = lock.caller().isEmpty() ? "thread '" + lock.thread() + "'" : lock.caller();
		return "%s has waited for %d s: the lock is held by %s".formatted(caller, lock.elapsed().toSeconds(),
				lock.heldBy());
	}

}
