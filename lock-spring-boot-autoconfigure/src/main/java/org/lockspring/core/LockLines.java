package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredNames;
import org.lockspring.core.LockLine.Effect;
import org.lockspring.core.LockLine.Event;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StoredOwner;

/**
 * Keeps the {@link LockLine} of each lock that this process holds or wants, and carries
 * out its effects: sends requests to the store and answers to the callers. A line handles
 * one event at a time, inside {@code compute}; its effects follow outside.
 */
final class LockLines implements AutoCloseable {

	private static final Log logger = LogFactory.getLog(LockLines.class);

	/** While a store is down, the entries of further locks are left to their ttl. */
	private static final int MAX_PENDING_RELEASES = 10_000;

	private final ConcurrentMap<String, LockLine> lines = new ConcurrentHashMap<>();

	private final LockBackends backends;

	private final LockSettings settings;

	private final List<LeaseParticipant> participants;

	private final StoredNames names;

	private final LockLine.Rules rules;

	private final Executor requests;

	private final Executor renewals;

	private final Consumer<LockLostEvent> losses;

	private final LockTimer timer;

	private final UnusedTokens unusedTokens = new UnusedTokens();

	private final AtomicInteger releasing = new AtomicInteger();

	/**
	 * Create an instance without lines.
	 * @param participants take part in the life of each lease
	 * @param requests sends requests that no caller waits for, and notifies of losses
	 * @param renewals sends renewals
	 * @param losses notified of every lease that is lost
	 */
	LockLines(LockBackends backends, LockSettings settings, List<LeaseParticipant> participants, Executor requests,
			Executor renewals, Consumer<LockLostEvent> losses) {
		this.backends = backends;
		this.settings = settings;
		this.participants = participants;
		this.names = new StoredNames(settings.namespace());
		this.rules = new LockLine.Rules(settings.handOver(), new Owners(settings.instance()),
				() -> ThreadLocalRandom.current().nextDouble());
		this.requests = requests;
		this.timer = new LockTimer(requests, this::tick);
		this.renewals = renewals;
		this.losses = losses;
	}

	LockSettings settings() {
		return this.settings;
	}

	List<LeaseParticipant> participants() {
		return this.participants;
	}

	// What callers do

	/**
	 * Acquire a lock, and block the thread until there is an answer.
	 * @param request a complete request
	 * @return a lease that is valid
	 */
	HeldLease acquire(LockRequest request) {
		BlockedCaller caller = new BlockedCaller();
		HeldLease lease = enter(request, caller, observe(request));
		await(lease.answer(), caller, request, List.of(lease));
		return lease.requireGranted();
	}

	/**
	 * Block the thread until there is an answer.
	 * @param leases what the caller has asked for, to cancel if the thread is interrupted
	 */
	void await(CompletableFuture<?> answer, BlockedCaller caller, LockRequest request, List<HeldLease> leases) {
		try {
			caller.await(answer, () -> leases.forEach(this::cancel));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new LockNotAcquiredException("Interrupted while waiting for lock " + request.description(), ex);
		}
	}

	/**
	 * Let the participants prepare to observe a caller, on its own thread.
	 * @return receives the events of the caller and its lease
	 */
	Consumer<LeaseEvent> observe(LockRequest request) {
		return LeaseObservers.observe(this.participants, request, this.backends.require(request.mode()).name());
	}

	/**
	 * Ask for a lock.
	 * @param request a complete request
	 * @param requests sends the caller's requests for the lock
	 * @param observer receives what happens to the caller and the lease
	 * @return a lease whose {@linkplain HeldLease#answer() answer} tells whether it is
	 * held
	 */
	HeldLease enter(LockRequest request, Executor requests, Consumer<LeaseEvent> observer) {
		return enter(request, this.names.of(request.key()), requests, observer);
	}

	/**
	 * Ask for one of the {@linkplain #names locks} that can serve a request.
	 * @param name the full name of the lock
	 */
	HeldLease enter(LockRequest request, String name, Executor requests, Consumer<LeaseEvent> observer) {
		long deadline = LockTimer.now() + Objects.requireNonNull(request.waitTime()).toNanos();
		HeldLease lease = new HeldLease(this, request, name, deadline, requests, observer);
		observer.accept(LeaseEvent.WAITING);
		on(lease.name(), new Event.Enter(lease));
		return lease;
	}

	/**
	 * Return the full names of the locks that can serve a request: one for each permit.
	 */
	List<String> names(LockRequest request) {
		List<String> names = new ArrayList<>(List.of(this.names.of(request.key())));
		for (int i = 2; i <= request.permits(); i++) {
			names.add(this.names.of(request.key() + "#" + i));
		}
		return names;
	}

	/** Stop waiting. A lock that is granted at this moment is released. */
	void cancel(HeldLease lease) {
		lease.cancel();
		on(lease.name(), new Event.Cancel(lease));
		var unused = lease.answer().thenAcceptAsync((granted) -> lease.leave(false), this.requests);
	}

	/**
	 * Leave a lock. The next caller continues it, or it is released.
	 * @param used whether a critical section ran
	 * @return the state of the entry when it was released
	 */
	CompletionStage<Ownership> leave(HeldLease lease, boolean used) {
		CompletionStage<Ownership> answer = CompletableFuture.completedFuture(Ownership.HELD);
		for (Effect effect : change(lease.name(), new Event.Leave(lease, used))) {
			if (effect instanceof Effect.Release release && Objects.equals(release.entry(), lease.entry())) {
				answer = release(release);
			}
			else {
				carryOut(effect, Runnable::run);
				if (effect instanceof Effect.Grant
						|| (effect instanceof Effect.Acquire acquire && acquire.replaced() != null)) {
					lease.observer().accept(LeaseEvent.HANDED_OVER);
				}
				if (effect instanceof Effect.Renew renew) {
					logger.debug("Lock %s is kept for another %d ms".formatted(lease.request().description(),
							renew.ttl().toMillis()));
					answer = lease.extension().thenApply((found) -> (found != null) ? found : Ownership.HELD);
				}
			}
		}
		return answer;
	}

	UnusedTokens unusedTokens() {
		return this.unusedTokens;
	}

	void reenter(HeldLease lease) {
		on(lease.name(), new Event.Extend(lease, null, null));
	}

	CompletionStage<@Nullable Ownership> extend(HeldLease lease, Duration ttl, @Nullable Duration minHold) {
		on(lease.name(), new Event.Extend(lease, ttl, minHold));
		if (remaining(lease) == 0) {
			lease.extension().complete(null);
		}
		return lease.extension();
	}

	/** Return how long a lease is still valid, in nanoseconds. */
	long remaining(HeldLease lease) {
		LockLine line = this.lines.get(lease.name());
		if (line == null) {
			return 0;
		}
		long remaining = line.remaining(lease, LockTimer.now());
		if (remaining == 0 && lease.equals(line.holder())) {
			onAnswer(lease.name(), new Event.Tick());
			return line.remaining(lease, LockTimer.now());
		}
		return remaining;
	}

	// What the lines decide

	private void on(String name, Event event) {
		change(name, event).forEach((effect) -> carryOut(effect, Runnable::run));
	}

	/** Handle an event on a thread that must not be blocked. */
	private void onAnswer(String name, Event event) {
		change(name, event).forEach((effect) -> carryOut(effect, this.requests));
	}

	private List<Effect> change(String name, Event event) {
		List<Effect> effects = new ArrayList<>(2);
		LockLine line = this.lines.compute(name, (key, present) -> {
			if (present == null && !(event instanceof Event.Enter || event instanceof Event.Leave)) {
				return null;
			}
			LockLine current = (present != null) ? present : new LockLine(name, this.rules);
			effects.addAll(current.on(event, LockTimer.now()));
			return current.isIdle() ? null : current;
		});
		if (line != null) {
			this.timer.wakeBy(line.next());
		}
		return effects;
	}

	/**
	 * Carry out an effect.
	 * @param executor runs what may block the thread
	 */
	private void carryOut(Effect effect, Executor executor) {
		if (effect instanceof Effect.Acquire acquire) {
			// The former holder sends the request that replaces its entry
			Executor sender = (acquire.replaced() != null) ? executor : lease(acquire.caller()).requests();
			sender.execute(() -> acquire(acquire));
		}
		else if (effect instanceof Effect.Grant grant) {
			lease(grant.caller()).grant(grant.entry());
		}
		else if (effect instanceof Effect.Refuse refuse) {
			lease(refuse.caller()).refuse(refuse.reason(), refuse.holder());
		}
		else if (effect instanceof Effect.Lose lose) {
			lease(lose.caller()).lose(lose.found(), executor);
		}
		else if (effect instanceof Effect.Renew renew) {
			executor.execute(() -> renew(List.of(renew)));
		}
		else if (effect instanceof Effect.Release release) {
			executor.execute(() -> release(release));
		}
		else if (effect instanceof Effect.StopRenewing stop) {
			logger.warn("Lock %s is held for %s by thread '%s' and is not renewed any longer (lock.renewal.max-hold)"
				.formatted(stop.caller().request().description(), stop.caller().maxHold(),
						lease(stop.caller()).thread()));
		}
		else if (effect instanceof Effect.ReportWait report) {
			HeldLease waiting = lease(report.caller());
			logger.warn("Thread '%s' has waited for lock %s for %d s: held %s".formatted(waiting.thread(),
					waiting.request().description(), Duration.ofNanos(LockTimer.now() - waiting.since()).toSeconds(),
					HeldLease.by(report.holder())));
		}
		else if (effect instanceof Effect.Listen listen) {
			executor.execute(() -> listen(listen));
		}
		else if (effect instanceof Effect.StopListening stop) {
			var unused = stop.subscription().thenAcceptAsync((subscription) -> {
				if (subscription != null) {
					subscription.close();
				}
			}, executor);
		}
	}

	private static HeldLease lease(LockLine.Caller caller) {
		return (HeldLease) caller;
	}

	// Requests

	private void acquire(Effect.Acquire request) {
		LockAttempt attempt = request.attempt();
		LockLine.Hold replaced = request.replaced();
		long sentAt = LockTimer.now();
		call(() -> {
			if (replaced != null) {
				return backend(attempt).handOver(replaced.entry(), attempt);
			}
			if (lease(request.caller()).answer().isDone()) {
				throw new CancellationException("The caller has given up");
			}
			return backend(attempt).acquire(attempt);
		}).whenComplete((answer, ex) -> onAnswer(attempt.name(),
				new Event.Answered(attempt, answer, (ex != null) ? cause(ex) : null, sentAt)));
	}

	/** Renew entries of one backend, unless their holders have left in the meantime. */
	private void renew(List<Effect.Renew> requests) {
		List<Effect.Renew> wanted = requests.stream()
			.filter((request) -> request.extension() || !lease(request.caller()).isClosed())
			.toList();
		if (wanted.isEmpty()) {
			return;
		}
		long sentAt = LockTimer.now();
		try {
			List<CompletionStage<Ownership>> answers = backend(wanted.get(0).attempt()).renewAll(
					wanted.stream().map((request) -> new LockEntry.Renewal(request.entry(), request.ttl())).toList());
			for (int i = 0; i < wanted.size(); i++) {
				Effect.Renew request = wanted.get(i);
				answers.get(i).whenComplete((found, ex) -> renewed(request, sentAt, found, ex));
			}
		}
		catch (RuntimeException | Error ex) {
			wanted.forEach((request) -> renewed(request, sentAt, null, ex));
		}
	}

	private void renewed(Effect.Renew request, long sentAt, @Nullable Ownership found, @Nullable Throwable failure) {
		if (failure != null) {
			logger.debug("Lock " + request.attempt().description() + " could not be renewed", failure);
		}
		if (!request.extension()) {
			lease(request.caller()).observer()
				.accept((found == Ownership.HELD) ? LeaseEvent.RENEWED : LeaseEvent.NOT_RENEWED);
		}
		onAnswer(request.attempt().name(), new Event.Renewed(request, sentAt, found));
		if (request.extension() && failure != null) {
			lease(request.caller()).extension().completeExceptionally(cause(failure));
		}
		else if (request.extension()) {
			lease(request.caller()).extension().complete(found);
		}
	}

	private CompletionStage<Ownership> release(Effect.Release request) {
		LockAttempt attempt = request.attempt();
		LockEntry entry = request.entry();
		if (entry != null) {
			return call(entry::release).whenComplete((found, ex) -> released(attempt, true, ex));
		}
		return call(() -> backend(attempt).withdraw(attempt)).whenComplete((gone, ex) -> released(attempt, gone, ex))
			.thenApply((gone) -> Ownership.HELD);
	}

	private void released(LockAttempt attempt, @Nullable Boolean gone, @Nullable Throwable failure) {
		boolean retry = failure != null && this.lines.size() <= MAX_PENDING_RELEASES;
		if (failure != null) {
			logger.debug("Lock " + attempt.description() + " could not be released" + (retry ? " yet" : ""), failure);
		}
		onAnswer(attempt.name(), new Event.Released(attempt, (failure == null) ? gone : retry ? null : Boolean.TRUE));
	}

	private void listen(Effect.Listen request) {
		try {
			request.subscription()
				.complete(this.backends.require(request.mode())
					.onRelease(request.name(), () -> onAnswer(request.name(), new Event.Signal())));
		}
		catch (RuntimeException ex) {
			logger.debug("The releases of lock name " + request.name() + " are not signalled", ex);
		}
	}

	private LockBackend backend(LockAttempt attempt) {
		return this.backends.require(attempt.mode());
	}

	private static <T> CompletionStage<T> call(Supplier<CompletionStage<T>> request) {
		try {
			return request.get();
		}
		catch (RuntimeException | Error ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	static Throwable cause(Throwable failure) {
		return (failure instanceof CompletionException && failure.getCause() != null) ? failure.getCause() : failure;
	}

	/** Wait for an answer, and throw its failure as it is. */
	static <T extends @Nullable Object> T join(CompletionStage<T> answer) {
		try {
			return answer.toCompletableFuture().join();
		}
		catch (CompletionException ex) {
			if (ex.getCause() instanceof RuntimeException reason) {
				throw reason;
			}
			throw ex;
		}
	}

	// Time

	/**
	 * Send a tick to each line that needs one. If a lease has to be renewed, all those
	 * that will have to be renewed soon go along with it, in few requests.
	 * @return when to do that again
	 */
	private long tick() {
		long now = LockTimer.now();
		boolean renewing = this.lines.values()
			.stream()
			.anyMatch((line) -> line.next() <= now && line.renewFrom() <= now);
		Map<LockBackend, List<Effect.Renew>> due = new LinkedHashMap<>();
		long next = Long.MAX_VALUE;
		for (Map.Entry<String, LockLine> entry : this.lines.entrySet()) {
			LockLine line = entry.getValue();
			if (line.next() <= now || (renewing && line.renewFrom() <= now)) {
				for (Effect effect : change(entry.getKey(), new Event.Tick())) {
					if (effect instanceof Effect.Renew renew) {
						lease(renew.caller()).observer().accept(LeaseEvent.RENEWING);
						due.computeIfAbsent(backend(renew.attempt()), (backend) -> new ArrayList<>()).add(renew);
					}
					else {
						carryOut(effect, this.requests);
					}
				}
			}
			next = Math.min(next, line.next());
		}
		due.forEach((backend, renewals) -> {
			int size = backend.renewalBatchSize();
			for (int i = 0; i < renewals.size(); i += size) {
				renewLater(renewals.subList(i, Math.min(i + size, renewals.size())));
			}
		});
		return next;
	}

	private void renewLater(List<Effect.Renew> batch) {
		try {
			this.renewals.execute(() -> renew(batch));
		}
		catch (RuntimeException | Error ex) {
			batch.forEach((request) -> renewed(request, LockTimer.now(), null, ex));
		}
	}

	// Shutdown

	void publish(LockLostEvent event) {
		try {
			this.losses.accept(event);
		}
		catch (RuntimeException | Error ex) {
			logger.warn("A listener failed on the loss of lock " + LockRequest.describe(event.key()), ex);
		}
	}

	/** Begin to release a lease. Connections stay open until {@link #endRelease()}. */
	void beginRelease() {
		this.releasing.incrementAndGet();
	}

	void endRelease() {
		this.releasing.decrementAndGet();
	}

	/** Return whether no caller holds a lock or waits for one. */
	boolean isIdle() {
		return this.releasing.get() == 0 && this.lines.values().stream().noneMatch(LockLine::isUsed);
	}

	Set<HeldLease> leases() {
		return this.lines.values()
			.stream()
			.map(LockLine::holder)
			.filter(Objects::nonNull)
			.map(LockLines::lease)
			.collect(Collectors.toSet());
	}

	/** Return the locks that callers hold or wait for. */
	List<LocalLock> locks() {
		List<LocalLock> locks = new ArrayList<>();
		long now = LockTimer.now();
		this.lines.keySet().forEach((name) -> this.lines.computeIfPresent(name, (key, line) -> {
			LockLine.Hold hold = line.hold();
			if (hold != null) {
				FencingToken token = hold.entry().fencingToken();
				locks.add(new LocalLock(shown(hold.caller(), name), lease(hold.caller()).thread(),
						hold.attempt().owner(), (token != null) ? token.value() : null, millis(now - hold.since()),
						millis(hold.remaining(now)), line.confirmed(), null));
			}
			line.waiting()
				.forEach((caller) -> locks.add(new LocalLock(shown(caller, name), lease(caller).thread(), null, null,
						millis(now - caller.since()), millis(caller.deadline() - now), 0, line.knownHolder(now))));
			return line;
		}));
		return locks;
	}

	/**
	 * Return a request with the key of its permit, under which the store shows it too.
	 */
	private LockRequest shown(LockLine.Caller caller, String name) {
		LockRequest request = caller.request();
		return (request.permits() > 1) ? request.withKey(this.names.key(name)) : request;
	}

	private static Duration millis(long nanos) {
		return Duration.ofMillis(Math.max(0, TimeUnit.NANOSECONDS.toMillis(nanos)));
	}

	/**
	 * End a lease whose critical section still runs, and release its lock.
	 * @param owner the owner of its entry
	 * @param cause the reason for the holder
	 * @return whether a caller of this process held that entry
	 */
	boolean revoke(String key, String owner, RuntimeException cause) {
		LockLine line = this.lines.get(this.names.of(key));
		LockLine.Hold hold = (line != null) ? line.hold() : null;
		if (hold == null || !StoredOwner.matches(owner, hold.attempt().owner())) {
			return false;
		}
		lease(hold.caller()).lose(cause);
		return true;
	}

	/** End the timer. Leases that are still held are not renewed any longer. */
	@Override
	public void close() {
		this.timer.close();
	}

}
