package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.OnUnavailable;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.core.internal.lease.LeaseObservers;
import org.lockspring.core.internal.lease.LockEngine;
import org.lockspring.core.internal.queue.LockCoordinator;
import org.lockspring.internal.report.AlreadyLogged;

/**
 * The rules for opening a critical section: which locks a call re-enters, which leases
 * are admitted, and when it runs without a lock.
 */
public final class Sections {

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.core.LockTemplate");

	private final LockEngine engine;

	private final TaskLocks tasks;

	private final SharedKeys shared;

	/** The calls that ask for their locks, also while they are in no queue. */
	private final AtomicInteger asking = new AtomicInteger();

	private volatile boolean granting = true;

	private volatile boolean ended;

	public Sections(LockEngine engine) {
		this.engine = engine;
		this.tasks = new TaskLocks(engine);
		this.shared = new SharedKeys(engine.coordinator().backends());
	}

	public LockEngine engine() {
		return this.engine;
	}

	/**
	 * Begin to open a critical section, on the thread of its caller. The caller then runs
	 * its tasks until the result is done, and has to leave the section.
	 */
	public PendingSection open(SectionRequest request, SectionCaller caller) {
		PendingSection pending = new PendingSection(this, request, caller);
		pending.begin();
		return pending;
	}

	// Re-entry

	/**
	 * Re-enter a lock that the sender of the call holds, that the calling thread holds,
	 * or that a participant keeps for it.
	 * @return {@code null} if there is none
	 */
	@Nullable LockLease reenter(LockRequest request, SectionRequest call) {
		if (call.use() == SectionRequest.Use.DETACHED) {
			return null;
		}
		List<LockLease> bound = CurrentLock.leases(request.key());
		for (LockLease lease : bound) {
			if (call.use() == SectionRequest.Use.CALLBACK && lease instanceof SenderLease sent
					&& sent.isOf(request.key(), this.engine.settings())) {
				return sent.reenter();
			}
		}
		HeldLease handedOut = find(bound, true);
		// The task's own hold would keep the lock busy for it forever
		HeldLease held = (handedOut != null && handedOut.turns().isTask()) ? handedOut : find(bound, false);
		if (held != null) {
			// Code that runs with a handle, such as a leader's job, shares the lock
			if (!held.request().shared() && bound.stream().noneMatch(LeaseHandle.class::isInstance)) {
				this.tasks.beforeReentry(request, held);
			}
			return reenter(request, held);
		}
		for (LeaseHooks participant : this.engine.participants()) {
			HeldLease kept = find(participant.kept(request.key()), true);
			if (kept != null) {
				this.engine.participants().forEach((each) -> each.reentering(kept, call.admission()));
				return reenter(request, kept);
			}
		}
		if (handedOut != null && !Duration.ZERO.equals(this.engine.settings().complete(request).waitTime())) {
			requireNoUpgrade(request, handedOut);
		}
		return null;
	}

	/** Re-enter one of the leases that the caller's transaction keeps for a key. */
	@Nullable HeldLease reenter(LockRequest request, Collection<HeldLease> kept) {
		HeldLease held = find(kept, true);
		return (held != null) ? reenter(request, held) : null;
	}

	private @Nullable HeldLease find(Collection<? extends LockLease> leases, boolean alsoHandedOut) {
		for (LockLease lease : leases) {
			// Code that runs "with" a lease has the handle of the lease's user
			boolean handle = lease instanceof LeaseHandle;
			LockLease candidate = handle ? ((LeaseHandle) lease).lease() : lease;
			if (candidate instanceof HeldLease held && held.isOf(this.engine)
					&& (alsoHandedOut || handle || !held.isHandedOut())) {
				return held;
			}
		}
		return null;
	}

	private static @Nullable HeldLease reenter(LockRequest request, HeldLease held) {
		SectionRequest.requireSamePermits(request, held.request());
		requireNoUpgrade(request, held);
		if (request.mode() == LockMode.CORRECTNESS && held.mode() == LockMode.EFFICIENCY) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"CORRECTNESS was requested while this call holds it for EFFICIENCY, without a fencing token",
					"Acquire the outer lock with mode = CORRECTNESS");
		}
		if (!held.isValid()) {
			if (held.mode() == LockMode.CORRECTNESS) {
				throw new LockLostException(
						"Lock " + request.description() + " cannot be re-entered: it was lost" + held.reminder());
			}
			return null;
		}
		return held.reenter() ? held : null;
	}

	private static void requireNoUpgrade(LockRequest request, HeldLease held) {
		if (held.request().shared() && !request.shared() && held.isValid()) {
			throw new InvalidLockDefinitionException("Lock " + request.description(),
					"it was requested exclusively while this call or its transaction holds it shared, so it would wait for itself",
					"Acquire the outer lock without 'shared', or release it first");
		}
	}

	// Admission

	/**
	 * Let the participants prepare for a request.
	 * @throws LockUnavailableException if the application is shutting down
	 */
	public void prepare(LockRequest request, Admission admission) {
		requireOpen(request);
		if (!this.granting && CurrentLock.leases().isEmpty()) {
			throw LockCoordinator.shuttingDown(request);
		}
		this.shared.admit(request, this.engine.reporter());
		this.engine.participants().forEach((participant) -> participant.acquiring(request, admission));
	}

	/**
	 * Let the participants prepare to observe a caller.
	 * @param request a complete request
	 * @return receives the events of the caller and its lease
	 */
	Consumer<LeaseEvent> observe(LockRequest request) {
		return LeaseObservers.observe(this.engine.participants(), request,
				this.engine.coordinator().backends().require(request.mode()).name());
	}

	/**
	 * Let a lease begin, or release it if a participant refuses it.
	 * @throws RuntimeException if the caller does not get the lock
	 */
	void admit(HeldLease lease, Admission admission, SectionCaller.@Nullable Transaction transaction) {
		try {
			if (transaction != null) {
				transaction.enter(lease, (guards) -> admit(lease, admission.joining(guards)));
			}
			else {
				admit(lease, admission);
			}
		}
		catch (Throwable ex) {
			refuse(lease, ex);
			throw ex;
		}
	}

	/** Release a new lease, even if a transaction would keep it. */
	static void refuse(HeldLease lease, Throwable reason) {
		lease.failed(reason);
		lease.leaveNow().join();
	}

	private void admit(HeldLease lease, Admission admission) {
		requireOpen(lease.request());
		this.engine.participants().forEach((participant) -> participant.acquired(lease, admission));
	}

	/** Return whether a participant has removed the cause of a refusal. */
	boolean recovers(Throwable refusal) {
		return this.engine.participants().stream().anyMatch((participant) -> participant.recovers(refusal));
	}

	// A store that is unavailable

	/** Return whether the user has chosen to run without a lock after this failure. */
	boolean runsWithout(LockRequest request, Throwable failure) {
		return failure instanceof LockUnavailableException && request.mode() == LockMode.EFFICIENCY
				&& this.engine.settings().onUnavailable() == OnUnavailable.RUN && this.granting;
	}

	void reportUnlocked(LockRequest request, Throwable failure) {
		String message = "Running without lock %s (lock.efficiency.on-unavailable=run): %s"
			.formatted(request.description(), failure.getMessage());
		logger.debug(message);
		this.engine.outages().of(request.mode()).failed(logger, "skipped locks", message);
	}

	/** Count a call that its store has not served, if an outage is the reason. */
	void reportRefused(LockRequest request, Throwable refusal) {
		if (refusal instanceof LockUnavailableException unavailable && unavailable.isRetryable()) {
			this.engine.outages()
				.of(request.mode())
				.failed(logger, "failed calls", String.valueOf(refusal.getMessage()));
			refusal.addSuppressed(new AlreadyLogged());
		}
	}

	// Shutdown

	/**
	 * Count a call before its first {@link #prepare}. It then either learns of a
	 * shutdown, or the shutdown waits for it.
	 */
	void beginAsking() {
		this.asking.incrementAndGet();
	}

	void endAsking() {
		this.asking.decrementAndGet();
	}

	/** Return whether no caller holds a lock or asks for one. */
	public boolean isIdle() {
		// In this order, because a call holds its locks before it stops asking
		return this.asking.get() == 0 && this.engine.coordinator().isIdle();
	}

	/**
	 * Begin or stop granting locks to new callers. A critical section that holds a lock
	 * can still acquire others, which it may need to end.
	 */
	public void grant(boolean granting) {
		if (granting) {
			this.ended = false;
		}
		this.granting = granting;
	}

	/**
	 * Stop granting locks, also to critical sections and to callers that already wait.
	 */
	public void end() {
		this.ended = true;
	}

	private void requireOpen(LockRequest request) {
		if (this.ended) {
			throw LockCoordinator.shuttingDown(request);
		}
	}

}
