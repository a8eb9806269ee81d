package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LockSimulation;
import org.lockspring.core.SimulatedProcess;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;

/**
 * One call that wants the lock. During its critical section, it checks its lease, extends
 * it, enters the lock again, and writes to a resource.
 */
public final class SimulatedCaller {

	private final LockSimulation simulation;

	private final SimulatedProcess process;

	private final String name;

	private final LockRequest request;

	/** What the thread does after this call. */
	private final Runnable next;

	private PendingSection pending;

	private @Nullable HeldLease lease;

	private boolean cancelled;

	/** When the caller demanded the ttl that it waits for. */
	private long extendingSince = Long.MAX_VALUE;

	/** When the caller last showed that it is alive. */
	private long aliveSince;

	private Duration longestTtl;

	private boolean lost;

	private boolean closed;

	public SimulatedCaller(LockSimulation simulation, SimulatedProcess process, String name, LockRequest request,
			Runnable next) {
		this.simulation = simulation;
		this.process = process;
		this.name = name;
		this.request = request.withCaller(name);
		this.next = next;
		this.longestTtl = request.ttl();
	}

	public LockRequest request() {
		return this.request;
	}

	public SimulatedProcess process() {
		return this.process;
	}

	/** Return whether the critical section has begun. */
	public boolean hasWorked() {
		return this.lease != null;
	}

	/** Return whether the caller has demanded a ttl before and still waits for it. */
	public boolean isExtendingSince(long time) {
		return this.extendingSince <= time && !this.lost && !this.closed;
	}

	public void enter() {
		this.process.add(this);
		this.simulation.rules.expectAnswer(this);
		AsyncCaller caller = new AsyncCaller(this.process);
		this.pending = open(caller);
		caller.whenDone(this.pending::isDone, this::answered);
		if (this.simulation.chance(this.simulation.conditions.cancels)) {
			this.process.after(this.simulation.between(0, this.request.waitTime().toNanos()), this::cancel);
		}
	}

	public void cancel() {
		this.cancelled = true;
		this.pending.cancel();
	}

	private PendingSection open(SectionCaller caller) {
		Sections sections = this.process.sections;
		return sections.open(
				SectionRequest.of(sections.engine(), List.of(this.request), SectionRequest.Use.CALLBACK, true), caller);
	}

	private void answered() {
		LockedSection section;
		try {
			section = this.pending.get();
		}
		catch (LockNotAcquiredException | LockUnavailableException | CancellationException ex) {
			this.simulation.rules.require(this.cancelled || !(ex instanceof CancellationException),
					"Only its own cancellation ends the wait of %s", this);
			this.simulation.rules.checkAnswer(this, ex instanceof LockNotAcquiredException);
			this.next.run();
			return;
		}
		this.simulation.rules.checkAnswer(this, false);
		section.use();
		this.aliveSince = this.simulation.now();
		this.lease = (HeldLease) section.lease();
		var unused = this.lease.loss().thenRun(() -> this.lost = true);
		if (this.request.mode() == LockMode.CORRECTNESS && this.simulation.conditions.rush) {
			write();
		}
		long minHold = this.request.minHold().toNanos();
		// The requests to keep an entry and to release it then follow each other closely
		boolean endsWithMinHold = minHold > 0 && this.simulation.chance(0.2);
		work(this.simulation.now() + (endsWithMinHold ? minHold - this.simulation.network.latency()
				: this.simulation.conditions.sectionLength()));
	}

	/** Continue the critical section. It does not always end when the lease is lost. */
	private void work(long end) {
		long rest = end - this.simulation.now();
		long pause = this.simulation.between(0, this.simulation.conditions.ttl / 2);
		if (pause >= rest || this.simulation.chance(0.2) || (this.lost && this.simulation.chance(0.5))) {
			this.process.after(Math.max(0, rest), this::leave);
			return;
		}
		this.process.after(pause, () -> {
			if (!this.closed) {
				useLock();
				work(end);
			}
		});
	}

	/** Use the lock or end the critical section while a renewal is under way. */
	public void interfere() {
		if (this.lease != null && !this.closed) {
			if (this.simulation.chance(0.5)) {
				useLock();
			}
			else {
				leave();
			}
		}
	}

	private void useLock() {
		boolean valid = this.lease.isValid();
		this.simulation.rules.require(valid == (this.process.remaining(this.lease) > 0),
				"The lease of %s knows whether it is valid", this);
		if (valid && this.request.mode() == LockMode.CORRECTNESS) {
			write();
		}
		if (valid && this.extendingSince == Long.MAX_VALUE && this.simulation.chance(0.5)) {
			this.extendingSince = this.simulation.now();
			this.simulation.rules.expectExtension(this);
			extend(this.simulation.conditions.otherTtl());
		}
		else if (valid && this.simulation.chance(0.1)) {
			reenter();
		}
	}

	/** Write to the resource, which may refuse the token as a guard does. */
	private void write() {
		FencingToken token = this.lease.fencingToken();
		this.simulation.after(this.simulation.network.latency(), () -> {
			if (!this.simulation.rules.write(this, token)) {
				this.process.after(0, () -> refused(new StaleFencingTokenException("lock", token, token, "refused")));
			}
		});
	}

	private void refused(StaleFencingTokenException refusal) {
		if (this.closed || this.lost) {
			return;
		}
		this.simulation.history.add(this.simulation.now(), this.process, "the resource refuses", this);
		if (this.simulation.chance(0.5)) {
			this.lease.lose(refusal);
		}
		else {
			// A guard of the application only throws
			this.simulation.rules.doubt(this.process);
			this.lease.failed(refusal);
			leave();
		}
	}

	private void reenter() {
		this.aliveSince = this.simulation.now();
		try (CurrentLock.Scope scope = CurrentLock.bind(this.lease)) {
			PendingSection inner = open(new AsyncCaller(this.process));
			this.simulation.rules.require(inner.isDone(), "%s re-enters its lock without waiting", this);
			// Unlike the section, the lease never blocks the only thread of the
			// simulation
			var unused = ((HeldLease) inner.get().lease()).leaveNow();
			this.simulation.rules.require(this.lease.isValid(), "%s keeps the lock after an inner section", this);
		}
	}

	private void extend(Duration ttl) {
		this.aliveSince = this.simulation.now();
		if (ttl.compareTo(this.longestTtl) > 0) {
			this.longestTtl = ttl;
		}
		long sentAt = this.process.now();
		var unused = this.lease.requestExtension(ttl, null).whenComplete((found, ex) -> extended(ttl, sentAt, found));
	}

	public long aliveSince() {
		return this.aliveSince;
	}

	/** Return how long the lease can last if the caller shows no more signs of life. */
	public long latestEnd(long grantedAt) {
		long left = this.simulation.conditions.maxHold + this.longestTtl.toNanos();
		// The process may have paused between the decision to renew and the request
		return Math.max(Math.max(this.aliveSince, grantedAt) + left + left / 50,
				this.process.pausedUntil() + this.longestTtl.toNanos());
	}

	/** The store has answered a request for another ttl. */
	private void extended(Duration ttl, long sentAt, @Nullable Ownership found) {
		this.extendingSince = Long.MAX_VALUE;
		this.aliveSince = this.simulation.now();
		if (found == Ownership.HELD && !this.closed) {
			this.simulation.rules.checkExtension(this, this.lease, sentAt + ttl.toNanos());
			long extendedAt = this.aliveSince;
			this.process.after(3 * LockSimulation.MILLIS, () -> {
				if (this.aliveSince == extendedAt) {
					this.simulation.rules.checkExtension(this, this.lease, sentAt + ttl.toNanos());
				}
			});
		}
	}

	private void leave() {
		if (!this.closed) {
			this.closed = true;
			var unused = this.lease.leaveNow().thenRun(this.next);
		}
	}

	@Override
	public String toString() {
		return this.name;
	}

}
