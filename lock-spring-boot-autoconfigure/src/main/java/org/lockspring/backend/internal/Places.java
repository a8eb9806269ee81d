package org.lockspring.backend.internal;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.internal.StoredOwner;
import org.lockspring.internal.BorrowedThread;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/**
 * The databases of a store that chooses one by the calling thread. A caller without a
 * thread of its own reaches that of its tenant only if its thread locals are propagated.
 * <p>
 * If they are, it also acquires its lock in the default database, because earlier
 * releases have all such locks there. If they are not, it is reported as soon as any
 * caller has shown that there are other databases.
 */
public final class Places {

	private final String backend;

	private final Reporter reporter;

	/** Whether the calling thread has a database. */
	private final BooleanSupplier routed;

	private final AtomicReference<@Nullable Object> first = new AtomicReference<>();

	private volatile boolean several;

	/** Where a thread without thread locals got its latest answer. */
	private volatile @Nullable Object fallback;

	/** The callers in the default database that have not been reported. */
	private final Set<String> strays = ConcurrentHashMap.newKeySet();

	/** The attempts whose second request has no answer. */
	private final Map<LockAttempt, LockAttempt> unanswered = Collections.synchronizedMap(new WeakHashMap<>());

	public Places(String backend, Reporter reporter, BooleanSupplier routed) {
		this.backend = backend;
		this.reporter = reporter;
		this.routed = routed;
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
	 * @param store sends an attempt to the database of the calling thread, and waits
	 */
	public Acquisition acquire(LockAttempt attempt, Function<LockAttempt, Answer> store) {
		Answer own = store.apply(attempt);
		note(own.place());
		BorrowedThread thread = BorrowedThread.current();
		Acquisition result = own.acquisition();
		if (thread != null) {
			if (!isFallback(own) && (result instanceof Acquisition.Granted || isUnusable(result))) {
				result = addFallback(attempt, result, thread, store);
			}
			if (isFallback(own) || (isUnusable(own.acquisition()) && result instanceof Acquisition.Granted)) {
				this.strays.add(thread.caller());
			}
		}
		if (this.several) {
			this.strays.removeIf(this::report);
		}
		return result;
	}

	/** Return the request of an attempt that may have created an entry. */
	public LockAttempt unanswered(LockAttempt attempt) {
		return this.unanswered.getOrDefault(attempt, attempt);
	}

	private boolean isFallback(Answer answer) {
		return answer.place() != null && answer.place().equals(this.fallback);
	}

	/** Return whether the database has refused for good, as it does without the table. */
	private static boolean isUnusable(Acquisition answer) {
		return answer instanceof Acquisition.Refused refused && !refused.reason().isRetryable();
	}

	private Acquisition addFallback(LockAttempt attempt, Acquisition own, BorrowedThread thread,
			Function<LockAttempt, Answer> store) {
		// With another owner, the answer shows if both requests reach the same entry
		LockAttempt second = new LockAttempt(attempt.name(), attempt.owner() + "+", attempt.mode(), attempt.ttl(),
				attempt.description(), attempt.shared());
		LockEntry held = (own instanceof Acquisition.Granted granted) ? granted.entry() : null;
		Acquisition other;
		try {
			other = thread.withoutLocals(() -> inFallback(second, store)).orElse(null);
		}
		catch (RuntimeException ex) {
			this.unanswered.put(attempt, second);
			giveBack(held);
			throw ex;
		}
		if (other == null || (other instanceof Acquisition.Busy busy && busy.owner() != null
				&& StoredOwner.matches(busy.owner(), attempt.owner()))) {
			return own;
		}
		if (held != null && other instanceof Acquisition.Granted granted) {
			return new Acquisition.Granted(new EntryPair(held, granted.entry(), Runnable::run));
		}
		giveBack(held);
		return other;
	}

	/** Return the answer of the default database; empty if there is none. */
	private Optional<Acquisition> inFallback(LockAttempt attempt, Function<LockAttempt, Answer> store) {
		if (!this.routed.getAsBoolean()) {
			return Optional.empty();
		}
		Answer answer = store.apply(attempt);
		if (answer.acquisition() instanceof Acquisition.Refused) {
			// An unknown router shows that it needs a tenant only by failing
			return Optional.of(answer.acquisition()).filter((refusal) -> this.fallback != null);
		}
		this.fallback = answer.place();
		note(answer.place());
		return Optional.of(answer.acquisition());
	}

	/** If this fails, the entry expires. */
	private static void giveBack(@Nullable LockEntry entry) {
		if (entry != null) {
			var unused = EntryPair.send(entry::release);
		}
	}

	/** Not certain, because the caller may belong to no tenant. */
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
