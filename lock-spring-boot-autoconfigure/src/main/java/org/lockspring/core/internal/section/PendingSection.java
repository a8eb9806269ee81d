package org.lockspring.core.internal.section;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.lease.HeldLease;

/**
 * The opening of a critical section, for every kind of caller: it obtains all locks of a
 * call or none, and can be cancelled. It never waits for a lock. Each answer leads to a
 * step, and the {@link SectionCaller} runs the steps one at a time.
 * <p>
 * The call waits for one lock at a time and holds no other meanwhile: it waits for the
 * lock that was busy last, then tries the others without waiting, and releases everything
 * if one of them is busy. This is how {@code std::lock} of C++ avoids deadlocks. Callers
 * of single locks could keep such a call out forever. After some rounds it therefore
 * keeps what it has, and acquires the locks in the order of their keys. All callers use
 * that order, so they still cannot block each other.
 * <p>
 * The locks that it only tries go to the store in a {@link LockBatch}. The first lock
 * never does, so that it decides between two calls for the same keys.
 */
public final class PendingSection {

	/** How often a call starts over before it keeps what it has. */
	private static final int MAX_ROUNDS = 5;

	private final Sections sections;

	private final SectionRequest call;

	private final SectionCaller caller;

	/** The leases that were re-entered or admitted. */
	private final List<HeldLease> leases = new ArrayList<>(1);

	/** The requests that no lease serves yet, in the order of their keys. */
	private final List<LockRequest> missing = new ArrayList<>(1);

	/** The locks for the missing requests, in the order of the current round. */
	private final List<PendingLock> locks = new ArrayList<>(1);

	/** The leases that the participants have accepted. */
	private final List<HeldLease> admitted = new ArrayList<>(1);

	/** The answers for the locks that follow the granted ones. */
	private @Nullable LockBatch batch;

	private int round;

	private int granted;

	/** The request that the current step works on. */
	private LockRequest current;

	/** The sender's lease, if it serves a request. */
	private @Nullable LockLease sent;

	/** The last request whose store is unavailable, if the section runs anyway. */
	private @Nullable LockRequest unlocked;

	/** The keys whose refusal a participant has repaired. */
	private @Nullable Set<String> repaired;

	/** Whether {@link UnlimitedWaits} has shortened a wait. */
	private boolean shortened;

	/** Whether a shutdown waits for this call. */
	private boolean asking;

	private volatile boolean cancelled;

	private volatile boolean done;

	private @Nullable LockedSection section;

	private @Nullable Throwable failure;

	private @Nullable Skippable skippable;

	private boolean skipped;

	PendingSection(Sections sections, SectionRequest call, SectionCaller caller) {
		this.sections = sections;
		this.call = call;
		this.caller = caller;
		this.current = call.requests().get(0);
	}

	/**
	 * Re-enter what the calling thread holds. If that is all, the section opens without a
	 * step, so that its code stays on this thread.
	 */
	void begin() {
		try {
			for (LockRequest request : this.call.requests()) {
				LockLease held = this.sections.reenter(request, this.call);
				if (held instanceof HeldLease own) {
					this.leases.add(own);
				}
				else if (held == null) {
					this.missing.add(request);
				}
				else if (this.sent == null) {
					this.sent = held;
				}
			}
		}
		catch (Throwable ex) {
			step(() -> fail(ex));
			return;
		}
		if (this.missing.isEmpty() && this.caller.transaction() == null) {
			open();
		}
		else {
			step(this::prepare);
		}
	}

	private void step(Runnable step) {
		this.caller.execute(() -> {
			if (this.cancelled) {
				abort();
			}
			if (!this.done) {
				run(step);
			}
		});
	}

	private void run(Runnable step) {
		try {
			step.run();
		}
		catch (Throwable ex) {
			refuse(ex, false);
		}
	}

	private void prepare() {
		SectionCaller.Transaction transaction = this.caller.transaction();
		try {
			if (transaction != null) {
				this.missing.removeIf((request) -> {
					HeldLease kept = this.sections.reenter(request, transaction.kept(request));
					return kept != null && this.leases.add(kept);
				});
				this.leases.forEach(transaction::reenter);
			}
		}
		catch (Throwable ex) {
			fail(ex);
			return;
		}
		this.asking = true;
		this.sections.beginAsking();
		acquire(this.call.since());
	}

	// Acquiring

	private void acquire(long since) {
		for (LockRequest request : this.missing) {
			this.current = request;
			this.sections.prepare(request, this.call.admission());
		}
		for (LockRequest wanted : this.call.complete(this.missing, this.sections.engine().settings())) {
			LockRequest request = UnlimitedWaits.limit(wanted, this::kept);
			this.shortened |= !request.equals(wanted);
			this.locks.add(new PendingLock(this.sections.engine(), request, since,
					this.caller.observer(request, this.sections::observe)));
		}
		this.round = 1;
		this.granted = 0;
		askNext();
	}

	private void askNext() {
		if (this.granted == this.locks.size()) {
			admit();
			return;
		}
		PendingLock lock = this.locks.get(this.granted);
		this.current = lock.request();
		Waiter answer = (this.batch != null) ? this.batch.next() : null;
		if (answer != null) {
			lock.accept(answer);
			answeredInBatch(lock, answer);
			return;
		}
		this.batch = waits() ? null : LockBatch.of(this.sections.engine(),
				this.locks.subList(this.granted, this.locks.size()), this.caller, () -> step(this::askNext));
		if (this.batch != null) {
			this.batch.send();
		}
		else {
			askAlone(lock);
		}
	}

	private void askAlone(PendingLock lock) {
		lock.ask(waits(), this.caller, this::step, this::answered);
	}

	/**
	 * Release the locks behind one that was not granted. The holder of that one may have
	 * been refused because of them, and then releases it. A call that is not going to
	 * wait therefore asks once more.
	 */
	private void answeredInBatch(PendingLock lock, Waiter answer) {
		if (answer.lease() != null) {
			answered(answer);
			return;
		}
		boolean last = answer.isBusy() && !lock.hasTimeLeft();
		List<CompletableFuture<?>> releases = endBatch(last);
		after(releases, (last && !releases.isEmpty()) ? () -> askAlone(lock) : () -> answered(answer));
	}

	private List<CompletableFuture<?>> endBatch(boolean awaited) {
		LockBatch ended = this.batch;
		this.batch = null;
		return (ended != null) ? ended.giveBack(awaited) : List.of();
	}

	private boolean waits() {
		return this.granted == 0 || this.round > MAX_ROUNDS;
	}

	private void answered(Waiter waiter) {
		if (waiter.lease() != null || waiter.isBusy()) {
			this.sections.engine().outages().of(this.current.mode()).succeeded();
		}
		if (waiter.lease() != null) {
			this.granted++;
			askNext();
		}
		else if (!waits() && this.locks.get(this.granted).hasTimeLeft()) {
			startOver();
		}
		else if (waiter.isBusy() && skips()) {
			giveUp(LeaseEvent.BUSY);
			this.skipped = true;
			finish();
		}
		else {
			Throwable refusal = waiter.refusal(this::kept);
			if (this.shortened && refusal instanceof LockNotAcquiredException busy) {
				refusal = new UnlimitedWaits.KeptLockException(busy, this.current);
			}
			if (!runsWithout(refusal)) {
				this.sections.reportRefused(this.current, refusal);
			}
			refuse(refusal, false);
		}
	}

	/** An interrupted caller gets its exception, and so do the other leases of a call. */
	private boolean skips() {
		return this.skippable != null && this.call.requests().size() == 1 && !Thread.currentThread().isInterrupted()
				&& this.skippable.skip();
	}

	private Stream<? extends LockLease> kept() {
		return Stream.concat(BusyAdvice.keptBy(this.sections.engine().participants()),
				Stream.ofNullable(this.caller.transaction()).flatMap(SectionCaller.Transaction::allKept));
	}

	private void startOver() {
		List<CompletableFuture<?>> releases = this.locks.subList(0, this.granted)
			.stream()
			.<CompletableFuture<?>>map(PendingLock::giveBack)
			.toList();
		Collections.rotate(this.locks.subList(0, this.granted + 1), 1);
		this.granted = 0;
		if (++this.round > MAX_ROUNDS) {
			sortLocks();
		}
		after(releases, this::askNext);
	}

	private void sortLocks() {
		this.locks.sort(Comparator.comparing((lock) -> lock.request().key()));
	}

	/** Take a step when the store has answered some releases. */
	private void after(List<CompletableFuture<?>> releases, Runnable step) {
		var unused = CompletableFuture.allOf(releases.toArray(CompletableFuture<?>[]::new))
			.whenComplete((released, ex) -> step(step));
	}

	// Ending

	private void admit() {
		sortLocks();
		if (this.locks.size() > 1) {
			List<HeldLease> all = this.locks.stream().map(PendingLock::peek).toList();
			this.sections.engine().participants().forEach((participant) -> participant.admitting(all));
		}
		for (int i = 0; i < this.locks.size(); i++) {
			HeldLease lease = this.locks.get(i).take();
			this.current = lease.request();
			try {
				this.sections.admit(lease, this.call.admission(), this.caller.transaction());
				this.admitted.add(lease);
				this.leases.add(lease);
			}
			catch (Throwable ex) {
				// The admitted leases stay: a transaction may keep them already
				this.missing.subList(0, i).clear();
				refuse(ex, true);
				return;
			}
		}
		if (admitAll()) {
			if (this.call.use() != SectionRequest.Use.CALLBACK) {
				this.admitted.forEach(HeldLease::handOut);
			}
			open();
		}
	}

	/** Run what the participants do once for all new leases. Its failure refuses them. */
	private boolean admitAll() {
		try {
			if (!this.admitted.isEmpty()) {
				this.sections.engine()
					.participants()
					.forEach((participant) -> participant.acquiredAll(this.admitted, this.call.admission()));
			}
			return true;
		}
		catch (Throwable ex) {
			this.leases.removeAll(Set.copyOf(this.admitted));
			this.admitted.forEach((lease) -> Sections.refuse(lease, ex));
			fail(ex);
			return false;
		}
	}

	private void open() {
		this.leases.sort(Comparator.comparing(HeldLease::key));
		LockLease last = this.leases.isEmpty() ? this.sent : this.leases.get(this.leases.size() - 1);
		if (this.unlocked != null
				&& (this.leases.isEmpty() || last == null || this.unlocked.key().compareTo(last.key()) > 0)) {
			last = new NoLease(this.unlocked);
		}
		LockedSection opened = new LockedSection(Objects.requireNonNull(last), this.leases);
		// A handle has a section of its own
		this.section = (this.call.use() == SectionRequest.Use.CALLBACK) ? opened.excludingTasks() : opened;
		finish();
	}

	private void finish() {
		if (this.asking) {
			this.asking = false;
			this.sections.endAsking();
		}
		this.done = true;
	}

	/**
	 * Release the locks that no section has used, and then go on without the current one,
	 * ask again, or fail.
	 * @param admitting whether a participant has refused the lease
	 */
	private void refuse(Throwable reason, boolean admitting) {
		try {
			LeaseEvent outcome = (reason instanceof LockNotAcquiredException) ? LeaseEvent.BUSY
					: LeaseEvent.UNAVAILABLE;
			after(giveUp(outcome), () -> recover(reason, admitting));
		}
		catch (Throwable ex) {
			fail(ex);
		}
	}

	private List<CompletableFuture<?>> giveUp(LeaseEvent outcome) {
		List<PendingLock> unused = List.copyOf(this.locks);
		this.locks.clear();
		return Stream
			.concat(endBatch(false).stream(), unused.stream().<CompletableFuture<?>>map((lock) -> lock.giveUp(outcome)))
			.toList();
	}

	private void recover(Throwable reason, boolean admitting) {
		if (admitting && isFirstRefusal() && this.sections.recovers(reason)) {
			acquire(this.sections.engine().scheduler().now());
		}
		else if (runsWithout(reason)) {
			// They are all in the same store
			List<LockRequest> skipped = this.missing.stream()
				.filter((request) -> request.mode() == LockMode.EFFICIENCY)
				.toList();
			this.missing.removeIf((request) -> request.mode() == LockMode.EFFICIENCY);
			this.unlocked = skipped.get(skipped.size() - 1);
			skipped.forEach((request) -> this.sections.reportUnlocked(request, reason));
			acquire(this.call.since());
		}
		else {
			fail(reason);
		}
	}

	private boolean runsWithout(Throwable reason) {
		return this.call.use() == SectionRequest.Use.CALLBACK && this.unlocked == null
				&& this.sections.runsWithout(this.current, reason);
	}

	private boolean isFirstRefusal() {
		if (this.repaired == null) {
			this.repaired = new HashSet<>();
		}
		return this.repaired.add(this.current.key());
	}

	private void fail(Throwable reason) {
		this.failure = reason;
		try {
			if (!this.leases.isEmpty()) {
				new LockedSection(this.leases.get(0), this.leases).leave(reason);
			}
		}
		catch (Throwable ex) {
			this.failure = ex;
		}
		finally {
			finish();
		}
	}

	/**
	 * Give up as soon as possible, from any thread. The section may still open, and must
	 * then be left.
	 */
	public void cancel() {
		this.cancelled = true;
		step(this::abort);
	}

	/** Give up now, on the thread that runs the steps. */
	public void abort() {
		if (!this.done) {
			try {
				giveUp(LeaseEvent.INTERRUPTED);
			}
			finally {
				fail(new CancellationException("The wait for lock " + description() + " was cancelled"));
			}
		}
	}

	/** Let a busy lock end the call without an exception, before its first step runs. */
	void allowSkip(Skippable callback) {
		this.skippable = callback;
	}

	/** Return whether the call has ended with neither a section nor a failure. */
	boolean isSkipped() {
		return this.skipped;
	}

	public boolean isDone() {
		return this.done;
	}

	/** Describe the lock that the call waits for. */
	public String description() {
		return this.current.description();
	}

	/** Return the open section, or throw the reason why it did not open, as it is. */
	@SuppressWarnings("unchecked") // a participant in Kotlin may throw any exception
	public <E extends Throwable> LockedSection get() throws E {
		if (this.failure != null) {
			throw (E) this.failure;
		}
		return Objects.requireNonNull(this.section);
	}

}
