package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;

/**
 * Obtains leases for a call: it enters locks again that the call already holds, and
 * acquires the others. The caller has to leave them.
 */
final class Leases {

	/** How often a caller of several locks begins anew before it keeps what it has. */
	private static final int MAX_ROUNDS = 5;

	private final LockLines lines;

	private final Permits permits;

	private volatile boolean granting = true;

	private volatile boolean ended;

	Leases(LockLines lines) {
		this.lines = lines;
		this.permits = new Permits(lines);
	}

	/**
	 * Begin or stop granting locks to new callers. A critical section that holds a lock
	 * can still acquire others, which it may need to end.
	 */
	void grant(boolean granting) {
		if (granting) {
			this.ended = false;
		}
		this.granting = granting;
	}

	/**
	 * Stop granting locks, also to critical sections and to callers that already wait.
	 */
	void end() {
		this.ended = true;
	}

	List<? extends LeaseParticipant> participants() {
		return this.lines.participants();
	}

	Duration waitTime(LockRequest request) {
		return Objects.requireNonNull(this.lines.settings().complete(request).waitTime());
	}

	boolean isGranting() {
		return this.granting;
	}

	/**
	 * Obtain leases, all or none, and block the thread until then. Of two requests for
	 * one key, the lease with a token can serve both.
	 * @return a lease for each key, in the order of the keys
	 */
	List<HeldLease> obtain(List<LockRequest> requests) {
		Map<String, LockRequest> wanted = new TreeMap<>();
		requests.forEach((request) -> wanted.merge(request.key(), request, Leases::stricter));
		List<HeldLease> leases = new ArrayList<>(wanted.size());
		try {
			wanted.values().removeIf((request) -> {
				HeldLease held = reenter(request);
				return held != null && leases.add(held);
			});
			leases.addAll(obtainNew(List.copyOf(wanted.values())));
		}
		catch (Throwable ex) {
			leases.forEach((lease) -> lease.leave(true));
			throw ex;
		}
		leases.sort(Comparator.comparing(HeldLease::key));
		return leases;
	}

	private static LockRequest stricter(LockRequest one, LockRequest other) {
		requireSamePermits(one, other);
		return (other.mode().compareTo(one.mode()) > 0) ? other : one;
	}

	/** Callers with different numbers of permits would not exclude each other. */
	private static void requireSamePermits(LockRequest request, LockRequest other) {
		if (request.permits() != other.permits()) {
			throw new InvalidLockDefinitionException(
					"Lock " + request.description(), "it was requested with %d and with %d permits in one call"
						.formatted(request.permits(), other.permits()),
					"Use the same number of permits for each request of a key");
		}
	}

	/**
	 * Obtain a lease that the caller may give to another thread. The acquiring thread
	 * enters it again only with
	 * {@link CurrentLock#with(LockLease, CurrentLock.Callback)}: the lease owns the lock.
	 */
	HeldLease obtainToHandOut(LockRequest request) {
		HeldLease held = reenter(request);
		return (held != null) ? held : obtainDetached(request);
	}

	/** Obtain a lease that no thread enters again, and that enters no other again. */
	HeldLease obtainDetached(LockRequest request) {
		return obtainNew(List.of(request)).get(0).handOut();
	}

	private List<HeldLease> obtainNew(List<LockRequest> requests) {
		requests.forEach(this::prepare);
		List<LockRequest> complete = requests.stream().map(this.lines.settings()::complete).toList();
		try {
			return acquireAndAdmit(complete);
		}
		catch (RuntimeException ex) {
			if (recovers(ex)) {
				return acquireAndAdmit(complete);
			}
			throw ex;
		}
	}

	/** Return whether a participant has removed the cause of a refusal. */
	boolean recovers(Throwable refusal) {
		return this.lines.participants().stream().anyMatch((participant) -> participant.recovers(refusal));
	}

	private List<HeldLease> acquireAndAdmit(List<LockRequest> complete) {
		List<HeldLease> leases = (complete.size() == 1) ? List.of(acquire(complete.get(0))) : acquireAll(complete);
		try {
			leases.forEach(this::admit);
			return leases;
		}
		catch (Throwable ex) {
			leases.forEach((lease) -> lease.leave(false));
			throw ex;
		}
	}

	private HeldLease acquire(LockRequest request) {
		return (request.permits() == 1) ? this.lines.acquire(request) : this.permits.acquire(request);
	}

	/**
	 * Acquire several locks, all or none. The caller waits for one lock at a time and
	 * holds no other meanwhile: it waits for the lock that was busy last, then tries the
	 * others without waiting, and releases everything if one of them is busy. This is how
	 * {@code std::lock} of C++ avoids deadlocks.
	 * <p>
	 * Callers of single locks could keep such a caller out forever. After some rounds it
	 * therefore keeps what it has, and acquires the locks in the order of their keys. All
	 * callers use that order, so they still cannot block each other.
	 * @param requests complete requests for different keys, in the order of their keys;
	 * the shortest wait time applies to all
	 */
	private List<HeldLease> acquireAll(List<LockRequest> requests) {
		long deadline = System.nanoTime() + requests.stream()
			.mapToLong((request) -> Objects.requireNonNull(request.waitTime()).toNanos())
			.min()
			.orElse(0);
		List<LockRequest> order = new ArrayList<>(requests);
		for (int round = 1; true; round++) {
			boolean keeps = round > MAX_ROUNDS;
			List<HeldLease> leases = new ArrayList<>();
			try {
				for (LockRequest request : keeps ? requests : order) {
					boolean waits = keeps || leases.isEmpty();
					leases.add(acquire(request.withWaitTime(waits ? timeLeft(deadline) : Duration.ZERO)));
				}
				return leases;
			}
			catch (Throwable ex) {
				leases.forEach((lease) -> lease.leave(false));
				if (!(ex instanceof LockNotAcquiredException) || keeps || leases.isEmpty()
						|| timeLeft(deadline).isZero() || Thread.currentThread().isInterrupted()) {
					throw ex;
				}
				order.add(0, order.remove(leases.size()));
			}
		}
	}

	private static Duration timeLeft(long deadline) {
		return Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
	}

	/** Prepare to observe a caller that will {@linkplain #ask ask}, on its own thread. */
	Consumer<LeaseEvent> observe(LockRequest request) {
		return this.lines.observe(this.lines.settings().complete(request));
	}

	/**
	 * Ask for a lock that this call does not hold, without blocking the thread for the
	 * answer.
	 * @param requests sends the requests to the store, which may block
	 * @param observer receives what happens to the caller and the lease
	 * @return a lease to {@linkplain #admit admit} when it is granted
	 */
	HeldLease ask(LockRequest request, Executor requests, Consumer<LeaseEvent> observer) {
		if (request.permits() > 1) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"a reactive caller cannot wait for one of several permits",
					"Use LockTemplate on a thread that may block, or permits = 1");
		}
		prepare(request);
		return this.lines.enter(this.lines.settings().complete(request), requests, observer);
	}

	/** Stop waiting for a lock. */
	void cancel(HeldLease lease) {
		this.lines.cancel(lease);
	}

	/**
	 * Let the participants prepare for a request.
	 * @throws LockUnavailableException if the application is shutting down
	 */
	void prepare(LockRequest request) {
		requireOpen(request);
		if (!this.granting && CurrentLock.leases().isEmpty()) {
			throw shuttingDown(request);
		}
		this.lines.participants().forEach((participant) -> participant.acquiring(request));
	}

	/**
	 * Let a lease begin, or release it if a participant refuses it.
	 * @throws RuntimeException if the caller does not get the lock
	 */
	HeldLease admit(HeldLease lease) {
		lease.requireGranted();
		try {
			requireOpen(lease.request());
			this.lines.participants().forEach((participant) -> participant.acquired(lease));
			return lease;
		}
		catch (Throwable ex) {
			lease.failed(ex);
			lease.leave(false);
			throw ex;
		}
	}

	private void requireOpen(LockRequest request) {
		if (this.ended) {
			throw shuttingDown(request);
		}
	}

	private static LockUnavailableException shuttingDown(LockRequest request) {
		return new LockUnavailableException(
				"Lock " + request.description() + " is not acquired: the application is shutting down", null, false);
	}

	/**
	 * Enter a lock again that this call holds, or that a participant keeps for it.
	 * @return {@code null} if there is none
	 */
	@Nullable HeldLease reenter(LockRequest request) {
		HeldLease held = find(request.key(), CurrentLock.leases(request.key()), false);
		if (held != null) {
			return reenter(request, held);
		}
		for (LeaseParticipant participant : this.lines.participants()) {
			HeldLease kept = find(request.key(), participant.kept(request.key()), true);
			if (kept != null) {
				this.lines.participants().forEach((each) -> each.reentering(kept));
				return reenter(request, kept);
			}
		}
		return null;
	}

	private @Nullable HeldLease find(String key, Collection<? extends LockLease> leases, boolean alsoHandedOut) {
		for (LockLease lease : leases) {
			// Code that runs "with" a lease has the handle of the lease's user
			boolean handle = lease instanceof LeaseHandle;
			LockLease candidate = handle ? ((LeaseHandle) lease).lease() : lease;
			if (candidate instanceof HeldLease held && held.isOf(this.lines) && held.key().equals(key)
					&& (alsoHandedOut || handle || !held.isHandedOut())) {
				return held;
			}
		}
		return null;
	}

	private static @Nullable HeldLease reenter(LockRequest request, HeldLease held) {
		requireSamePermits(request, held.request());
		if (request.mode() == LockMode.CORRECTNESS && held.mode() == LockMode.EFFICIENCY) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"CORRECTNESS was asked for while this call holds it for EFFICIENCY, without a fencing token",
					"Acquire the outer lock with mode = CORRECTNESS");
		}
		if (!held.isValid()) {
			if (held.mode() == LockMode.CORRECTNESS) {
				throw new LockLostException("Lock " + request.description() + " cannot be re-entered: it was lost");
			}
			return null;
		}
		return held.reenter() ? held : null;
	}

}
