package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockHolder;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;

/**
 * One acquisition, from the request until the release. {@link LockLine} decides what
 * happens to it; this class tells the application. Calls that enter the lock again share
 * the lease. The last one to leave releases the lock.
 */
final class HeldLease implements ManagedLease, LockLine.Caller {

	private static final Log logger = LogFactory.getLog(HeldLease.class);

	private final LockLines lines;

	private final LockRequest request;

	private final String name;

	private final long deadline;

	private final Executor requests;

	private final Consumer<LeaseEvent> observer;

	private final String thread = Thread.currentThread().getName();

	private final CompletableFuture<LockEntry> answer = new CompletableFuture<>();

	private volatile boolean cancelled;

	/** Who held the lock when this caller was refused. */
	private volatile @Nullable LockHolder holder;

	private volatile long acquiredAt;

	private final CompletableFuture<LockLostException> loss = new CompletableFuture<>();

	/** Whether the lease ended without an answer of the store that explains the loss. */
	private volatile boolean unexplained;

	private volatile @Nullable LockLostException explanation;

	private volatile boolean closed;

	private final AtomicInteger holders = new AtomicInteger(1);

	private volatile boolean handedOut;

	private final AtomicLong tokenUses = new AtomicLong();

	/** Whether a resource has refused the fencing token. */
	private volatile boolean stale;

	private final AtomicLong commits = new AtomicLong();

	private volatile boolean fenced;

	private volatile @Nullable RuntimeException refusal;

	/** The threads in critical sections, once for each section. */
	private final List<Thread> sections = new ArrayList<>(1);

	private boolean interrupted;

	private final ReentrantLock extending = new ReentrantLock();

	private volatile CompletableFuture<@Nullable Ownership> extension = new CompletableFuture<>();

	/**
	 * Create the lease of a caller that does not hold the lock yet.
	 * @param request a complete request
	 * @param deadline when to refuse the caller, on the clock of {@link LockTimer#now()}
	 * @param requests sends the requests for the lock, which may block
	 * @param observer receives what happens to the caller and the lease
	 */
	HeldLease(LockLines lines, LockRequest request, String name, long deadline, Executor requests,
			Consumer<LeaseEvent> observer) {
		this.lines = lines;
		this.request = request;
		this.name = name;
		this.deadline = deadline;
		this.requests = requests;
		this.observer = observer;
	}

	// The caller

	@Override
	public LockRequest request() {
		return this.request;
	}

	@Override
	public long deadline() {
		return this.deadline;
	}

	Executor requests() {
		return this.requests;
	}

	/**
	 * Return the answer to the caller: the entry, or the reason why the caller does not
	 * get the lock. Every caller gets exactly one answer.
	 */
	CompletableFuture<LockEntry> answer() {
		return this.answer;
	}

	void grant(LockEntry entry) {
		this.acquiredAt = LockTimer.now();
		this.observer.accept(LeaseEvent.ACQUIRED);
		this.answer.complete(entry);
	}

	/** Note that the caller does not want to wait any longer. */
	void cancel() {
		this.cancelled = true;
	}

	/** Refuse the caller, since another one holds the lock or for a reason. */
	void refuse(@Nullable Throwable reason, @Nullable LockHolder holder) {
		this.observer.accept(
				(reason != null) ? LeaseEvent.UNAVAILABLE : this.cancelled ? LeaseEvent.INTERRUPTED : LeaseEvent.BUSY);
		this.holder = holder;
		if (reason != null) {
			this.answer.completeExceptionally(reason);
		}
		else {
			this.answer.cancel(false);
		}
	}

	boolean isGranted() {
		return this.answer.isDone() && !this.answer.isCompletedExceptionally();
	}

	/**
	 * Return this lease if the caller holds the lock. Otherwise, throw an exception that
	 * shows the stack of the caller, and not that of the answer.
	 */
	HeldLease requireGranted() {
		Throwable reason = this.answer.<@Nullable Throwable>handle((granted, ex) -> ex).join();
		if (reason == null) {
			return this;
		}
		if (reason instanceof LockUnavailableException unavailable) {
			throw new LockUnavailableException(String.valueOf(reason.getMessage()), reason, unavailable.isRetryable());
		}
		if (reason instanceof Error error) {
			throw error;
		}
		if (!(reason instanceof CancellationException)) {
			throw (RuntimeException) reason;
		}
		String hint = !CurrentLock.isHeld(key()) ? ""
				: (CurrentLock.lease(key()) instanceof SenderLease)
						? ". The sender of this request or message holds it, which is enough: do not acquire it again"
						: ". This thread has acquired the lock itself and has not closed the lease. "
								+ "Run code that belongs to that lease with CurrentLock.with(lease, ...)";
		throw new LockNotAcquiredException(
				"Lock %s was not obtained within %d ms: held %s%s".formatted(description(),
						Objects.requireNonNull(this.request.waitTime()).toMillis(), by(this.holder), hint),
				this.holder);
	}

	static String by(@Nullable LockHolder holder) {
		return (holder != null) ? "by " + holder : "elsewhere";
	}

	// The lease

	@Override
	public String key() {
		return this.request.key();
	}

	@Override
	public String name() {
		return this.name;
	}

	@Override
	public LockMode mode() {
		return this.request.mode();
	}

	@Override
	public @Nullable FencingToken fencingToken() {
		this.tokenUses.incrementAndGet();
		return comparedToken();
	}

	@Override
	public @Nullable FencingToken comparedToken() {
		return entry().fencingToken();
	}

	@Override
	public Runnable watchToken(String caller) {
		return this.lines.unusedTokens().watch(this.request.withCaller(caller), this.tokenUses::get);
	}

	LockEntry entry() {
		return this.answer.join();
	}

	@Override
	public boolean isValid() {
		return !this.closed && !this.loss.isDone() && this.lines.remaining(this) > 0;
	}

	@Override
	public Duration remaining() {
		return isValid() ? Duration.ofNanos(this.lines.remaining(this)) : Duration.ZERO;
	}

	@Override
	public void extend(Duration ttl, @Nullable Duration minHold) {
		// Checks the ranges
		this.request.withMinHold(Duration.ZERO).withTtl(ttl).withMinHold((minHold != null) ? minHold : Duration.ZERO);
		this.extending.lock();
		try {
			this.extension = new CompletableFuture<>();
			Ownership found = isValid() ? LockLines.join(this.lines.extend(this, ttl, minHold)) : null;
			if (found != null && found != Ownership.HELD) {
				lose(found, Runnable::run);
			}
		}
		finally {
			this.extending.unlock();
		}
		if (this.closed) {
			throw new IllegalStateException("The lease of lock " + description() + " was closed");
		}
		if (!isValid()) {
			lose(Ownership.HELD, Runnable::run);
			LockLostException lost = this.loss.join();
			throw new LockLostException(String.valueOf(lost.getMessage()), lost);
		}
	}

	/** Return the answer to {@link #extend}; {@code null} if the lease ended before. */
	CompletableFuture<@Nullable Ownership> extension() {
		return this.extension;
	}

	// Losing

	@Override
	public CompletableFuture<LockLostException> loss() {
		return this.loss;
	}

	@Override
	public boolean isConfirmed() {
		try {
			return LockLines.join(entry().renew(ttl())) == Ownership.HELD;
		}
		catch (RuntimeException ex) {
			logger.debug("The store does not confirm lock " + description(), ex);
			return false;
		}
	}

	@Override
	public void lose(RuntimeException cause) {
		lose((cause instanceof LockLostException lost) ? lost
				: new LockLostException("Lock %s was lost: %s".formatted(description(), cause.getMessage()), cause),
				Runnable::run);
		var unused = this.lines.leave(this, false);
	}

	/**
	 * Lose the lease, unless it has been lost before.
	 * @param found the state of the entry in the store
	 * @param executor notifies the listeners, which may block
	 */
	void lose(Ownership found, Executor executor) {
		if (!this.loss.isDone()) {
			this.unexplained = found == Ownership.HELD;
			lose(lost(found), executor);
		}
	}

	private void lose(LockLostException lost, Executor executor) {
		if (this.loss.complete(lost)) {
			this.extension.complete(null);
			this.observer.accept((this.stale || lost.getCause() instanceof StaleFencingTokenException)
					? LeaseEvent.STALE : LeaseEvent.LOST);
			if (this.lines.settings().onLoss() == OnLoss.INTERRUPT) {
				interrupt();
			}
			LockLostEvent event = new LockLostEvent(key(), this.name, mode(), comparedToken(), this.request.caller(),
					lost);
			executor.execute(() -> this.lines.publish(event));
		}
	}

	private LockLostException lost(Ownership found) {
		long heldMillis = Duration.ofNanos(LockTimer.now() - this.acquiredAt).toMillis();
		String what = switch (found) {
			case TAKEN -> "it ended and another holder has it now";
			case EXPIRED -> "its entry expired or was removed from the store";
			case HELD -> "its ttl has expired";
		};
		String remedy = (heldMillis >= ttl().toMillis() && !this.request.autoRenew())
				? ". Give it a ttl that is longer than its critical section, or renew it" : "";
		return new LockLostException("Lock %s was lost while held: %s (held %d ms, ttl %d ms)%s"
			.formatted(description(), what, heldMillis, ttl().toMillis(), remedy));
	}

	@Override
	public void refuse(RuntimeException reason) {
		this.refusal = reason;
	}

	/** Return why the critical section could not commit; {@code null} if it could. */
	@Nullable RuntimeException refusal() {
		return this.refusal;
	}

	@Override
	public void committed(boolean fenced) {
		this.commits.incrementAndGet();
		this.fenced = fenced;
	}

	@Override
	public long commits() {
		return this.commits.get();
	}

	/**
	 * Return whether a fenced transaction contains all that the critical section did. The
	 * commit of one of several transactions says nothing about what followed it.
	 */
	boolean isFenced() {
		return this.fenced;
	}

	// Critical sections

	@Override
	public void entering() {
		if (!isBound()) {
			this.lines.participants().forEach((participant) -> participant.entering(this));
		}
	}

	@Override
	public void left() {
		if (!isBound()) {
			this.lines.participants().forEach((participant) -> participant.leaving(this));
		}
	}

	/** Return whether the thread has this lease or a handle of it. */
	private boolean isBound() {
		return CurrentLock.leases(key())
			.stream()
			.anyMatch((bound) -> bound instanceof ManagedLease managed && equals(managed.acquisition()));
	}

	/** Bind the lease to this thread until the critical section ends. */
	CurrentLock.Scope beginSection() {
		CurrentLock.Scope binding = CurrentLock.bind(this);
		synchronized (this) {
			this.sections.add(Thread.currentThread());
			if (this.loss.isDone() && this.lines.settings().onLoss() == OnLoss.INTERRUPT) {
				// The lease was lost before there was a thread to interrupt
				interrupt();
			}
		}
		return () -> {
			binding.close();
			endSection();
		};
	}

	/**
	 * An interrupt that the outermost section of a thread did not notice was not meant
	 * for the code that follows it.
	 */
	private synchronized void endSection() {
		Thread current = Thread.currentThread();
		this.sections.remove(current);
		if (this.interrupted && !this.sections.contains(current)) {
			Thread.interrupted();
		}
	}

	private synchronized void interrupt() {
		this.interrupted = !this.sections.isEmpty();
		this.sections.forEach(Thread::interrupt);
	}

	/** Note the failure of the critical section. */
	void failed(Throwable failure) {
		if (failure instanceof StaleFencingTokenException) {
			this.stale = true;
		}
	}

	Consumer<LeaseEvent> observer() {
		return this.observer;
	}

	// Re-entry and release

	/**
	 * Enter the lock again, unless the last holder has left.
	 * @return whether the caller holds the lease too
	 */
	boolean reenter() {
		boolean entered = this.holders.getAndUpdate((count) -> (count > 0) ? count + 1 : count) > 0;
		if (entered) {
			this.lines.reenter(this);
		}
		return entered;
	}

	/** Let the lease belong to the code that has it, and not to the acquiring thread. */
	HeldLease handOut() {
		this.handedOut = true;
		return this;
	}

	/**
	 * Return whether the lease was acquired there: equal keys elsewhere are other locks.
	 */
	boolean isOf(LockLines lines) {
		return this.lines.equals(lines);
	}

	boolean isHandedOut() {
		return this.handedOut;
	}

	/**
	 * Leave the lease after a critical section. The last holder releases the lock, unless
	 * a participant keeps it.
	 * @return the loss to report to this holder; {@code null} if there is none
	 */
	@Nullable LockLostException leave() {
		try {
			left();
		}
		catch (RuntimeException ex) {
			lose(ex);
		}
		boolean last = this.holders.getAndUpdate((count) -> (count > 1) ? count - 1 : count) == 1;
		return (last && !isKept()) ? leave(true) : reportedLoss();
	}

	private boolean isKept() {
		return this.lines.participants().stream().anyMatch((participant) -> participant.keep(this, () -> {
			LockLostException lost = leave(true);
			if (lost != null) {
				logger.warn(lost.getMessage());
			}
		}));
	}

	/**
	 * Leave the lease. The last holder releases the lock.
	 * @param used whether a critical section ran, so that {@code minHold} counts
	 * @return the loss to report to this holder; {@code null} if there is none
	 */
	@Nullable LockLostException leave(boolean used) {
		if (this.holders.getAndUpdate((count) -> Math.max(0, count - 1)) == 1) {
			release(used);
		}
		return reportedLoss();
	}

	private @Nullable LockLostException reportedLoss() {
		LockLostException explained = this.explanation;
		return (explained != null) ? explained : this.closed ? this.loss.getNow(null) : null;
	}

	/**
	 * Release the lock before the critical section ends. A call that has entered the lock
	 * again does not end the lock of the call around it.
	 */
	@Override
	public void close() {
		if (this.holders.compareAndSet(1, 0)) {
			release(true);
		}
	}

	/** End the lease although its critical section still runs. */
	void end() {
		lose(new LockLostException(
				("Lock %s was lost: the application stopped before the critical section ended. Let it "
						+ "end earlier, or extend spring.lifecycle.timeout-per-shutdown-phase")
					.formatted(description())));
		logger.warn(this.loss.join().getMessage());
	}

	boolean isClosed() {
		return this.closed;
	}

	/**
	 * Release the lock. In CORRECTNESS, the thread waits for the answer, which may reveal
	 * that the lock was lost, unless a guard has vouched for the critical section.
	 */
	private void release(boolean used) {
		// Clients give up the requests of an interrupted thread
		boolean interrupt = Thread.interrupted();
		this.lines.beginRelease();
		try {
			this.closed = true;
			if (used && mode() == LockMode.CORRECTNESS && !this.loss.isDone()) {
				reportToken();
			}
			this.extension.complete(null);
			this.extension = new CompletableFuture<>();
			CompletableFuture<Ownership> answer = this.lines.leave(this, used).toCompletableFuture();
			if (this.unexplained) {
				explainLoss();
			}
			if ((mode() == LockMode.CORRECTNESS && !isFenced()) || answer.isDone()) {
				released(answer);
			}
			else {
				this.lines.beginRelease();
				var unused = answer.whenComplete((found, ex) -> {
					if (released(answer)) {
						logger.warn(this.loss.join().getMessage());
					}
					this.lines.endRelease();
				});
			}
		}
		finally {
			this.lines.endRelease();
			if (interrupt) {
				Thread.currentThread().interrupt();
			}
		}
	}

	private void reportToken() {
		if (this.tokenUses.get() == 0) {
			this.observer.accept(LeaseEvent.TOKEN_UNUSED);
			this.lines.unusedTokens().report(this.request);
		}
	}

	/**
	 * Ask the store whether another holder has the lock that this one has lost. If there
	 * is no entry, the lock may have been released by now, which explains nothing.
	 */
	private void explainLoss() {
		try {
			Ownership found = LockLines.join(entry().release());
			this.explanation = (found == Ownership.TAKEN) ? lost(found) : null;
		}
		catch (RuntimeException ex) {
			logger.debug("The loss of lock " + description() + " cannot be explained", ex);
		}
	}

	/** Return whether the answer to the release reveals that the lock had been lost. */
	private boolean released(CompletableFuture<Ownership> answer) {
		try {
			Ownership found = LockLines.join(answer);
			if (found != Ownership.HELD && !this.loss.isDone()) {
				lose(found, Runnable::run);
				return true;
			}
		}
		catch (RuntimeException ex) {
			logger
				.warn("Lock %s could not be released yet. It is free when the store answers again, or after its ttl: %s"
					.formatted(description(), ex.getMessage()));
		}
		this.observer.accept(this.stale ? LeaseEvent.STALE : LeaseEvent.RELEASED);
		return false;
	}

	private String description() {
		return this.request.description();
	}

	String thread() {
		return this.thread;
	}

}
