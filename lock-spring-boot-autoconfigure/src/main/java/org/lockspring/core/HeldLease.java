package org.lockspring.core;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.OccupiedLease;
import org.lockspring.internal.UsedLease;
import org.lockspring.internal.WatchedLease;

import org.springframework.core.NestedExceptionUtils;

/**
 * One acquisition, from the grant until the release. {@link LockLine} decides what
 * happens to it; this class tells the application. Calls that enter the lock again share
 * the lease. The last one to leave releases the lock.
 */
final class HeldLease implements ManagedLease, WatchedLease, OccupiedLease, UsedLease, LockLines.Holding {

	private static final Log logger = LogFactory.getLog(HeldLease.class);

	private static final CompletableFuture<Void> DONE = CompletableFuture.allOf();

	private final LockEngine engine;

	private final LockRequest request;

	private final String name;

	private final LockEntry entry;

	private final @Nullable FencingToken token;

	private final String thread;

	private final long acquiredAt;

	private volatile @Nullable Consumer<LeaseEvent> observer;

	private final CompletableFuture<LockLostException> loss = new CompletableFuture<>();

	/** Whether the lease ended without an answer of the store that explains the loss. */
	private volatile boolean unexplained;

	private volatile @Nullable LockLostException explanation;

	private volatile boolean closed;

	/** When its minHold ends; {@code null} unless the shutdown has ended the lease. */
	private volatile @Nullable Long forsaken;

	private final AtomicInteger holders = new AtomicInteger(1);

	private volatile boolean handedOut;

	/**
	 * How often code of the application has run under the lease, so that minHold counts.
	 */
	private final AtomicLong uses = new AtomicLong();

	/** Whether a call has given up its minHold, so that it can be repeated at once. */
	private volatile boolean withdrawn;

	private final TokenUse tokenUse;

	/** Whether a resource has refused the fencing token. */
	private volatile boolean stale;

	/** Whether the entry was in doubt, or a failure may mean that it is gone. */
	private volatile boolean doubted;

	private final AtomicLong commits = new AtomicLong();

	private volatile boolean fenced;

	private volatile @Nullable RuntimeException refusal;

	/** {@code null} unless a loss interrupts the critical sections. */
	private final @Nullable SectionThreads threads;

	private final Turns turns = new Turns();

	private final ReentrantLock extending = new ReentrantLock();

	private volatile @Nullable CompletableFuture<@Nullable Ownership> extension;

	/**
	 * Create the lease of a caller that has been granted its lock.
	 * @param request a complete request
	 * @param thread the name of the thread that has asked for the lock
	 */
	HeldLease(LockEngine engine, LockRequest request, String name, LockEntry entry, @Nullable FencingToken token,
			String thread, long acquiredAt) {
		this.engine = engine;
		this.request = request;
		this.name = name;
		this.entry = entry;
		this.token = token;
		this.tokenUse = new TokenUse(engine.reporter());
		this.thread = thread;
		this.acquiredAt = acquiredAt;
		this.threads = (engine.settings().onLoss() == OnLoss.INTERRUPT) ? new SectionThreads() : null;
	}

	/** Begin to report the life of the lease. A permit that is not needed has none. */
	void observe(Consumer<LeaseEvent> observer) {
		observer.accept(LeaseEvent.ACQUIRED);
		this.observer = observer;
		if (this.loss.isDone()) {
			observer.accept(LeaseEvent.LOST);
		}
	}

	@Override
	public void report(LeaseEvent event) {
		Consumer<LeaseEvent> current = this.observer;
		if (current != null) {
			current.accept(event);
		}
	}

	@Override
	public LockRequest request() {
		return this.request;
	}

	@Override
	public LockEntry entry() {
		return this.entry;
	}

	@Override
	public String thread() {
		return this.thread;
	}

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
		this.tokenUse.read();
		return comparedToken();
	}

	@Override
	public @Nullable FencingToken comparedToken() {
		return this.token;
	}

	@Override
	public String origin() {
		return TokenUse.origin(this.request);
	}

	@Override
	public void useToken() {
		this.tokenUse.use();
	}

	@Override
	public boolean isTokenRead() {
		return this.tokenUse.isRead();
	}

	@Override
	public Runnable watchToken(String caller) {
		return this.tokenUse.watch(this.request.withCaller(caller));
	}

	@Override
	public boolean isValid() {
		return !this.closed && !this.loss.isDone() && this.engine.lines().remaining(this) > 0;
	}

	@Override
	public Duration remaining() {
		return isValid() ? Duration.ofNanos(this.engine.lines().remaining(this)) : Duration.ZERO;
	}

	@Override
	public void extend(Duration ttl, @Nullable Duration minHold) {
		// Checks the ranges
		this.request.withMinHold(Duration.ZERO).withTtl(ttl).withMinHold((minHold != null) ? minHold : Duration.ZERO);
		this.extending.lock();
		try {
			Ownership found = LockLines.join(requestExtension(ttl, minHold));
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

	/**
	 * Ask for another ttl, when no other such request is under way.
	 * @return the answer of the store; {@code null} if the lease ends before
	 */
	CompletableFuture<@Nullable Ownership> requestExtension(Duration ttl, @Nullable Duration minHold) {
		CompletableFuture<@Nullable Ownership> answer = new CompletableFuture<>();
		this.extension = answer;
		if (isValid()) {
			this.engine.lines().extend(this, ttl, minHold);
		}
		if (!isValid()) {
			answer.complete(null);
		}
		return answer;
	}

	@Override
	public void extended(@Nullable Ownership found, @Nullable Throwable failure) {
		CompletableFuture<@Nullable Ownership> answer = this.extension;
		if (answer != null && failure != null) {
			answer.completeExceptionally(failure);
		}
		else if (answer != null) {
			answer.complete(found);
		}
	}

	// Losing

	@Override
	public void forsaken(long minHoldEnd) {
		this.forsaken = minHoldEnd;
	}

	@Override
	public CompletableFuture<LockLostException> loss() {
		return this.loss;
	}

	@Override
	public boolean trustsEntry() {
		return !this.doubted && !this.stale && !this.loss.isDone() && this.refusal == null;
	}

	@Override
	public boolean isConfirmed() {
		// Only one holder may use the entry: this one before it has left, or the next one
		this.doubted = true;
		if (this.closed) {
			return false;
		}
		try {
			return LockLines.join(this.entry.renew(ttl())) == Ownership.HELD;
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
		this.engine.lines().leave(this, this.entry, false);
	}

	@Override
	public void lose(Ownership found, Executor executor) {
		if (!this.loss.isDone()) {
			this.unexplained = found == Ownership.HELD;
			lose(lost(found), executor);
		}
	}

	private void lose(LockLostException lost, Executor executor) {
		if (this.loss.complete(lost)) {
			extended(null, null);
			report((this.stale || lost.getCause() instanceof StaleFencingTokenException) ? LeaseEvent.STALE
					: LeaseEvent.LOST);
			if (this.threads != null) {
				this.threads.interrupt();
			}
			executor.execute(() -> publish(lost));
		}
	}

	private void publish(LockLostException lost) {
		try {
			this.engine.losses()
				.accept(new LockLostEvent(key(), this.name, mode(), comparedToken(), this.request.caller(), lost));
		}
		catch (RuntimeException | Error ex) {
			logger.warn("A listener failed on the loss of lock " + LockRequest.describe(key()), ex);
		}
	}

	private LockLostException lost(Ownership found) {
		long heldMillis = Duration.ofNanos(this.engine.scheduler().now() - this.acquiredAt).toMillis();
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
			this.engine.participants().forEach((participant) -> participant.entering(this));
		}
	}

	@Override
	public void left() {
		if (!isBound()) {
			this.engine.participants().forEach((participant) -> participant.leaving(this));
		}
	}

	/** Return whether the thread has this lease or a handle of it. */
	private boolean isBound() {
		for (LockLease bound : CurrentLock.leases(key())) {
			if (bound instanceof ManagedLease managed && equals(managed.acquisition())) {
				return true;
			}
		}
		return false;
	}

	/** Bind the lease to this thread until the critical section ends. */
	CurrentLock.Scope beginSection() {
		CurrentLock.Scope binding = CurrentLock.bind(this);
		Turns.Presence presence = this.turns.enter(true);
		SectionThreads interrupted = this.threads;
		if (interrupted != null) {
			interrupted.begin();
		}
		return () -> {
			binding.close();
			presence.close();
			if (interrupted != null) {
				interrupted.end();
			}
		};
	}

	@Override
	public Runnable occupy() {
		return this.turns.enter(true)::close;
	}

	Turns turns() {
		return this.turns;
	}

	/** Note that code of the application runs under the lease. */
	void use() {
		this.uses.incrementAndGet();
	}

	@Override
	public void withdrawUse() {
		this.uses.decrementAndGet();
		this.withdrawn = true;
	}

	/** Note the failure of the critical section. */
	void failed(Throwable failure) {
		if (failure instanceof StaleFencingTokenException) {
			this.stale = true;
		}
		else if (NestedExceptionUtils.getRootCause(failure) instanceof StaleFencingTokenException) {
			this.doubted = true;
		}
	}

	// Re-entry and release

	/**
	 * Enter the lock again, unless the last holder has left.
	 * @return whether the caller holds the lease too
	 */
	boolean reenter() {
		boolean entered = this.holders.getAndUpdate((count) -> (count > 0) ? count + 1 : count) > 0;
		if (entered) {
			this.engine.lines().extend(this, null, null);
		}
		return entered;
	}

	/**
	 * Become a further holder, if the lock would otherwise be released when the running
	 * critical section ends.
	 */
	boolean retain() {
		return isValid() && this.holders.compareAndSet(1, 2);
	}

	/** Return whether another critical section could commit under the lease. */
	boolean isUsable() {
		return isValid() && !this.stale && this.refusal == null;
	}

	/** Count minHold, and a ttl that is not renewed, from now on. */
	void restart() {
		this.engine.lines().extend(this, this.request.autoRenew() ? null : ttl(), this.request.minHold());
	}

	/** Leave the lease without waiting for a release. */
	void letGo() {
		var unused = drop();
	}

	/** Leave the lease, and do not keep the lock for its minHold. */
	void discard() {
		this.engine.lines().extend(this, null, Duration.ZERO);
		letGo();
	}

	LockScheduler scheduler() {
		return this.engine.scheduler();
	}

	/** Let the lease belong to the code that has it, and not to the acquiring thread. */
	HeldLease handOut() {
		this.handedOut = true;
		use();
		return this;
	}

	/**
	 * Return whether the lease was acquired there: equal keys elsewhere are other locks.
	 */
	boolean isOf(LockEngine engine) {
		return this.engine.lines().equals(engine.lines());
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
		leaveRetained();
		return reportedLoss();
	}

	/** Leave the lease outside of a critical section. */
	void leaveRetained() {
		boolean last = this.holders.getAndUpdate((count) -> (count > 1) ? count - 1 : count) == 1;
		if (last && !isKept()) {
			drop().join();
		}
	}

	private boolean isKept() {
		for (LeaseParticipant participant : this.engine.participants()) {
			if (participant.keep(this, this::endKeeping)) {
				return true;
			}
		}
		return false;
	}

	private void endKeeping() {
		drop().join();
		LockLostException lost = reportedLoss();
		if (lost != null) {
			logger.warn(lost.getMessage());
		}
	}

	/**
	 * Leave the lease without asking the participants. The last holder releases the lock.
	 * @return completes normally when the caller can go on
	 */
	CompletableFuture<Void> drop() {
		return (this.holders.getAndUpdate((count) -> Math.max(0, count - 1)) == 1) ? releaseLock() : DONE;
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
			releaseLock().join();
		}
	}

	@Override
	public boolean isClosed() {
		return this.closed;
	}

	/**
	 * Release the lock. In CORRECTNESS, the caller waits for the answer, which may reveal
	 * that the lock was lost, unless a guard has vouched for the critical section. So
	 * does a caller that may repeat its call on another instance.
	 */
	private CompletableFuture<Void> releaseLock() {
		// Clients give up the requests of an interrupted thread
		boolean interrupt = Thread.interrupted();
		boolean backlog = this.engine.lines().beginRelease();
		try {
			this.closed = true;
			reportToken();
			extended(null, null);
			LockLines.Departure departure = this.engine.lines().leave(this, this.entry, this.uses.get() > 0);
			if (departure.late()) {
				lose(Ownership.HELD, Runnable::run);
			}
			if (departure.handedOver()) {
				report(LeaseEvent.HANDED_OVER);
			}
			CompletableFuture<Void> explained = this.unexplained ? explainLoss() : DONE;
			Long minHoldEnd = departure.late() ? this.forsaken : null;
			// The entry of a forsaken lease is still there, unless it must stay anyway
			boolean left = minHoldEnd != null && (this.uses.get() == 0 || minHoldEnd <= this.engine.scheduler().now());
			CompletableFuture<Ownership> answer = left ? LockLines.call(this.entry::release).toCompletableFuture()
					: departure.answer();
			boolean awaited = (mode() == LockMode.CORRECTNESS && !isFenced()) || answer.isDone() || backlog || left
					|| (this.withdrawn && this.request.minHold().compareTo(Duration.ZERO) > 0);
			CompletableFuture<Void> ended = whenAnswered(answer, (found, ex) -> released(found, ex, awaited));
			return !awaited ? explained : explained.isDone() ? ended : CompletableFuture.allOf(explained, ended);
		}
		finally {
			this.engine.lines().endRelease();
			if (interrupt) {
				Thread.currentThread().interrupt();
			}
		}
	}

	private void reportToken() {
		if (this.uses.get() > 0 && mode() == LockMode.CORRECTNESS && !this.loss.isDone() && !this.tokenUse.isUsed()) {
			report(LeaseEvent.TOKEN_UNUSED);
			this.tokenUse.reportUnused(this.request);
		}
	}

	/**
	 * Ask the store whether another holder has the lock that this one has lost. If there
	 * is no entry, the lock may have been released by now, which explains nothing.
	 */
	private CompletableFuture<Void> explainLoss() {
		return whenAnswered(LockLines.call(this.entry::release).toCompletableFuture(), (found, ex) -> {
			if (ex != null) {
				logger.debug("The loss of lock " + description() + " cannot be explained", ex);
			}
			this.explanation = (found == Ownership.TAKEN) ? lost(found) : null;
		});
	}

	/**
	 * Handle the answer to a release. Bad news is logged and published, which must not
	 * happen on a thread of the store's client.
	 */
	private CompletableFuture<Void> whenAnswered(CompletableFuture<Ownership> answer,
			BiConsumer<@Nullable Ownership, @Nullable Throwable> handler) {
		boolean here = answer.isDone();
		CompletableFuture<Void> handled = new CompletableFuture<>();
		this.engine.lines().beginRelease();
		var unused = answer.whenComplete((found, ex) -> {
			Executor executor = (here || found == Ownership.HELD) ? Runnable::run : this.engine.scheduler();
			executor.execute(() -> {
				try {
					handler.accept(found, (ex != null) ? LockLines.cause(ex) : null);
				}
				finally {
					this.engine.lines().endRelease();
					handled.complete(null);
				}
			});
		});
		return handled;
	}

	/**
	 * Report the answer to the release, which may reveal that the lock had been lost.
	 * @param awaited whether the caller reports such a loss
	 */
	private void released(@Nullable Ownership found, @Nullable Throwable failure, boolean awaited) {
		if (failure != null) {
			logger
				.warn("Lock %s could not be released yet. It is free when the store answers again, or after its ttl: %s"
					.formatted(description(), failure.getMessage()));
		}
		else if (found != null && found != Ownership.HELD && !this.loss.isDone()) {
			lose(found, Runnable::run);
			if (!awaited) {
				logger.warn(this.loss.join().getMessage());
			}
			return;
		}
		report(this.stale ? LeaseEvent.STALE : LeaseEvent.RELEASED);
	}

	private String description() {
		return this.request.description();
	}

}
