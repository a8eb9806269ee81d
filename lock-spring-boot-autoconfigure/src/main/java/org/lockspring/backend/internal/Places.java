package org.lockspring.backend.internal;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Acquisition;
import org.lockspring.internal.BorrowedThread;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/**
 * The databases of a store that chooses one by the calling thread. A caller without a
 * thread of its own reaches that of its tenant only if its thread locals are propagated.
 * <p>
 * A caller that locks in the default database is reported as soon as any caller has shown
 * that there are other databases. It is there if its tenant was not propagated, or if the
 * tenant's database cannot keep its lock.
 */
public final class Places {

	private static final Log logger = LogFactory.getLog(Places.class);

	private final String backend;

	private final Reporter reporter;

	/** Returns the database of the calling thread. It may connect, and may fail. */
	private final Supplier<@Nullable Object> locator;

	private final AtomicReference<@Nullable Object> first = new AtomicReference<>();

	private volatile boolean several;

	/** The database of a thread without thread locals, once it is known. */
	private volatile @Nullable Object defaultPlace;

	/** The callers in the default database that have not been reported. */
	private final Set<String> strays = ConcurrentHashMap.newKeySet();

	public Places(String backend, Reporter reporter, Supplier<@Nullable Object> locator) {
		this.backend = backend;
		this.reporter = reporter;
		this.locator = locator;
	}

	/** Note the database of a caller. Does not block. */
	public void note(@Nullable Object place) {
		if (place != null && !this.several) {
			Object known = this.first.compareAndExchange(null, place);
			if (known != null && !known.equals(place)) {
				this.several = true;
			}
		}
	}

	/**
	 * Try once to acquire a lock.
	 * @param store sends the attempt to the database of the calling thread, and waits
	 */
	public Acquisition acquire(Supplier<Answer> store) {
		Answer own = store.get();
		note(own.place());
		BorrowedThread thread = BorrowedThread.current();
		Acquisition result = (thread != null) ? settle(own, thread, store) : own.acquisition();
		if (this.several) {
			this.strays.removeIf(this::report);
		}
		return result;
	}

	/** Note if a caller is in the default database, and move it there if it has to be. */
	private Acquisition settle(Answer own, BorrowedThread thread, Supplier<Answer> store) {
		Acquisition result = own.acquisition();
		if (this.defaultPlace == null && (result instanceof Acquisition.Granted || isUnusable(result))) {
			locateDefault(thread);
		}
		Object known = this.defaultPlace;
		if (known == null) {
			return result;
		}
		if (known.equals(own.place())) {
			this.strays.add(thread.caller());
		}
		else if (isUnusable(result)) {
			Acquisition moved = thread.withoutLocals(store).acquisition();
			if (moved instanceof Acquisition.Granted) {
				this.strays.add(thread.caller());
			}
			return isUnusable(moved) ? result : moved;
		}
		return result;
	}

	private void locateDefault(BorrowedThread thread) {
		try {
			thread.withoutLocals(() -> Optional.ofNullable(this.locator.get())).ifPresent((place) -> {
				this.defaultPlace = place;
				note(place);
			});
		}
		catch (RuntimeException ex) {
			// An unknown router shows that it needs a tenant only by failing
			logger.trace("A thread without a tenant has no database for the locks", ex);
		}
	}

	/** Return whether the database has refused for good, as it does without the table. */
	private static boolean isUnusable(Acquisition answer) {
		return answer instanceof Acquisition.Refused refused && !refused.reason().isRetryable();
	}

	/** A warning, because the caller may belong to no tenant. */
	private boolean report(String caller) {
		this.reporter.report(new Report(Risk.TENANT_NOT_PROPAGATED, false,
				caller.isEmpty() ? "ReactiveLockTemplate" : caller,
				("the tenant was not propagated, so it locks in the default database of the backend '%s'. Other "
						+ "callers use the databases of their tenants, and are not excluded")
					.formatted(this.backend),
				"Add io.micrometer:context-propagation, register a ThreadLocalAccessor for the tenant, and set "
						+ "spring.reactor.context-propagation=auto. Then check that each tenant's database has the table")
			.named(caller));
		return true;
	}

	/**
	 * The result of a request.
	 *
	 * @param place equal for the same database; {@code null} if it is not known
	 */
	public record Answer(Acquisition acquisition, @Nullable Object place) {
	}

}
