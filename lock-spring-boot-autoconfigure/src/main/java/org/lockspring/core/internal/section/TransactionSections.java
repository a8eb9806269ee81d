package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LocalLock;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockSettings;
import org.lockspring.core.internal.hook.EarlyRefresh;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.lease.LeaseObservers;
import org.lockspring.core.internal.queue.LockStateMachine;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.ClaimTimeout;
import org.lockspring.internal.report.Reporter;

/**
 * Runs critical sections whose locks belong to a transaction. There is no lease to renew
 * or to lose, so these locks need no {@link LockStateMachine}.
 */
public final class TransactionSections {

	private final TransactionLocks locks;

	private final LockSettings settings;

	private final List<LeaseHooks> participants;

	private final StoredNames names;

	private final Set<Waiting> waiting = ConcurrentHashMap.newKeySet();

	public TransactionSections(TransactionLocks locks, LockSettings settings, List<LeaseHooks> participants) {
		this.locks = locks;
		this.settings = settings;
		this.participants = participants;
		this.names = StoredNames.inTransactions(settings.namespace());
	}

	/**
	 * Run a callback under the locks.
	 * @param begun notified right before the callback runs
	 */
	@SuppressWarnings("unchecked") // the callback throws nothing but E
	public <T extends @Nullable Object, E extends Throwable> T execute(List<LockRequest> requests,
			LockCallback<T, E> callback, Reporter reporter, Runnable begun) throws E {
		SortedMap<String, LockRequest> missing = new TreeMap<>();
		requests.forEach((request) -> missing.put(this.names.of(request.key()),
				UnlimitedWaits.limit(this.settings.complete(request), () -> BusyAdvice.keptBy(this.participants))));
		TransactionLease held = null;
		for (Map.Entry<String, LockRequest> wanted : new TreeMap<>(missing).entrySet()) {
			TransactionLease known = findHeld(wanted.getValue().key(), wanted.getKey());
			if (known != null) {
				known.reenter();
				missing.remove(wanted.getKey());
				held = known;
			}
		}
		long commitsBefore = (held != null) ? held.commits() : 0;
		try {
			if (held != null && missing.isEmpty()) {
				begun.run();
				// The section around this one may wait for a future
				return new ResultCheck(reporter, () -> true).check(callback.doWithLock(held), requests.get(0));
			}
			ResultCheck results = new ResultCheck(reporter,
					() -> this.participants.stream().anyMatch(LeaseHooks::hasJoinedCaller));
			return acquire(missing, callback, (result) -> results.requireComplete(result, requests.get(0)), begun);
		}
		catch (Throwable ex) {
			throw (E) ((held != null && ex instanceof RuntimeException failure) ? held.outcome(failure, commitsBefore)
					: ex);
		}
	}

	/** Return the locks that callers wait for. Only the database knows the holders. */
	public Stream<LocalLock> waiters() {
		return this.waiting.stream().flatMap(Waiting::locks);
	}

	private static @Nullable TransactionLease findHeld(String key, String name) {
		for (LockLease lease : CurrentLock.leases(key)) {
			if (lease instanceof TransactionLease known && known.isValid() && known.name().equals(name)) {
				return known;
			}
		}
		return null;
	}

	/** Acquire the locks. They are held until the transaction ends that this begins. */
	private <T extends @Nullable Object, E extends Throwable> T acquire(SortedMap<String, LockRequest> requests,
			LockCallback<T, E> callback, UnaryOperator<T> check, Runnable begun) throws Throwable {
		List<Consumer<LeaseEvent>> observers = requests.values()
			.stream()
			.map((request) -> LeaseObservers.observe(this.participants, request, "transaction"))
			.toList();
		observers.forEach((observer) -> observer.accept(LeaseEvent.WAITING));
		AtomicBoolean acquired = new AtomicBoolean();
		List<TransactionLease> leases = new ArrayList<>();
		LeaseEvent end = LeaseEvent.RELEASED;
		Waiting caller = new Waiting(requests.values());
		EarlyRefresh early = earlyRefresh(requests);
		this.waiting.add(caller);
		try {
			return this.locks.execute(
					(callback instanceof MethodCallback<T, E> call)
							? new TransactionLocks.Call(call.method(), call.type()) : null,
					requests, new Section<T>(early, (tokens) -> {
						this.waiting.remove(caller);
						acquired.set(true);
						begun.run();
						observers.forEach((observer) -> observer.accept(LeaseEvent.ACQUIRED));
						requests.forEach((name, request) -> leases
							.add(new TransactionLease(request, name, tokens.get(leases.size()))));
						return check.apply(run(leases, early != null && early.isCurrent(), callback));
					}));
		}
		catch (Throwable ex) {
			if (ex instanceof TransactionConflict && acquired.compareAndSet(false, true)) {
				// As with other backends, so that one meter counts all. It is one refusal
				observers.forEach((observer) -> observer.accept(LeaseEvent.ACQUIRED));
				observers.stream().limit(1).forEach((observer) -> observer.accept(LeaseEvent.CONFLICT));
			}
			if (acquired.get() && ClaimTimeout.take(ex)) {
				observers.stream().limit(1).forEach((observer) -> observer.accept(LeaseEvent.BLOCKED));
			}
			end = outcome(ex, acquired.get());
			if (end == LeaseEvent.BUSY && ex.getClass() == LockNotAcquiredException.class) {
				throw advise((LockNotAcquiredException) ex, requests.values());
			}
			throw (ex instanceof RuntimeException failure && !leases.isEmpty()) ? leases.get(0).outcome(failure, 0)
					: ex;
		}
		finally {
			this.waiting.remove(caller);
			LeaseEvent event = end;
			observers.forEach((observer) -> observer.accept(event));
		}
	}

	private LockNotAcquiredException advise(LockNotAcquiredException busy, Collection<LockRequest> requests) {
		return requests.stream()
			.filter((request) -> request.key().equals(busy.getKey()))
			.findFirst()
			.map((request) -> new LockNotAcquiredException(
					busy.getMessage() + BusyAdvice.of(request, () -> BusyAdvice.keptBy(this.participants)),
					request.key(), busy.getHolder(), Objects.requireNonNullElse(busy.getBusyMessage(), "")))
			.orElse(busy);
	}

	private static LeaseEvent outcome(Throwable failure, boolean acquired) {
		if (acquired) {
			return (failure instanceof LockLostException) ? LeaseEvent.LOST : LeaseEvent.RELEASED;
		}
		if (!(failure instanceof LockNotAcquiredException)) {
			return LeaseEvent.UNAVAILABLE;
		}
		return Thread.currentThread().isInterrupted() ? LeaseEvent.INTERRUPTED : LeaseEvent.BUSY;
	}

	private @Nullable EarlyRefresh earlyRefresh(SortedMap<String, LockRequest> requests) {
		List<LeaseHooks> readers = this.participants.stream().filter(LeaseHooks::keepsData).toList();
		return readers.isEmpty() ? null : new EarlyRefresh(() -> {
			LockLease wanted = new NoLease(Objects.requireNonNull(requests.get(requests.firstKey())));
			readers.forEach((reader) -> reader.refreshEarly(wanted));
		});
	}

	private <T extends @Nullable Object, E extends Throwable> T run(List<TransactionLease> leases, boolean refreshed,
			LockCallback<T, E> callback) throws E {
		List<CurrentLock.Scope> scopes = leases.stream().map(CurrentLock::bind).toList();
		try {
			this.participants.forEach((participant) -> participant.locked(leases, refreshed));
			return callback.doWithLock(leases.get(leases.size() - 1));
		}
		finally {
			leases.forEach(TransactionLease::end);
			scopes.forEach(CurrentLock.Scope::close);
			this.participants.forEach((participant) -> leases.forEach(participant::leaving));
		}
	}

	private record Section<T extends @Nullable Object>(@Nullable EarlyRefresh earlyRefresh,
			TransactionLocks.Section<T> work) implements TransactionLocks.Section<T>, EarlyRefresh.Carrier {

		@Override
		public T run(List<FencingToken> tokens) throws Throwable {
			return this.work.run(tokens);
		}

	}

	private static final class Waiting {

		private final Collection<LockRequest> requests;

		private final String thread = Thread.currentThread().getName();

		private final long start = System.nanoTime();

		Waiting(Collection<LockRequest> requests) {
			this.requests = requests;
		}

		Stream<LocalLock> locks() {
			Duration elapsed = Duration.ofNanos(System.nanoTime() - this.start);
			return this.requests.stream().map((request) -> {
				Duration left = Objects.requireNonNull(request.waitTime()).minus(elapsed);
				return new LocalLock(request, this.thread, null, null, elapsed,
						left.isNegative() ? Duration.ZERO : left, 0, null);
			});
		}

	}

}
