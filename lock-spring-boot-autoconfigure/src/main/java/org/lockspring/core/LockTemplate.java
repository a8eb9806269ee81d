package org.lockspring.core;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockHolder;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockBackend;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Runs code under a lock, on any store. Thread-safe. A call enters only those locks again
 * that it has acquired with the same template.
 *
 * @since 0.1.0
 */
public class LockTemplate implements LockOperations, AutoCloseable, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LockTemplate.class);

	private final LockSettings settings;

	private final LockLines lines;

	private final Leases leases;

	private final HeldLocks held;

	/** {@code null} if no lock belongs to a transaction. */
	private final @Nullable TransactionSections transactions;

	/**
	 * Not bounded: callers that want to release a lock must not queue behind callers that
	 * want to acquire it. Threads end after 5 s without work.
	 */
	private final Executor blocking = new ThreadPoolExecutor(0, Integer.MAX_VALUE, 5, TimeUnit.SECONDS,
			new SynchronousQueue<>(), LockTemplate::createThread);

	/**
	 * Create a template with one store for both modes, as far as it supports them.
	 * @param backend the store
	 * @param settings the defaults for requests
	 */
	public LockTemplate(LockBackend backend, LockSettings settings) {
		this(new LockBackends(backend, backend.supports(LockMode.CORRECTNESS) ? backend : null), settings, List.of());
	}

	/**
	 * Create a template that renews on threads of its own.
	 * @param backends the store of each mode
	 * @param settings the defaults for requests
	 * @param participants take part in the life of each lease, in this order
	 */
	public LockTemplate(LockBackends backends, LockSettings settings, List<? extends LeaseParticipant> participants) {
		this(backends, settings, participants, new SimpleAsyncTaskExecutor("lock-renewal-"), (event) -> {
		});
	}

	/**
	 * Create a template.
	 * @param backends the store of each mode
	 * @param settings the defaults for requests
	 * @param participants take part in the life of each lease, in this order
	 * @param renewals runs renewals, which may block a thread
	 * @param losses notified of every lease that is lost
	 */
	public LockTemplate(LockBackends backends, LockSettings settings, List<? extends LeaseParticipant> participants,
			Executor renewals, Consumer<LockLostEvent> losses) {
		this.settings = settings;
		this.lines = new LockLines(backends, settings, List.copyOf(participants), this.blocking, renewals, losses);
		this.leases = new Leases(this.lines);
		this.held = new HeldLocks(backends, settings);
		this.transactions = (backends.transactions() != null)
				? new TransactionSections(backends.transactions(), settings, participants) : null;
	}

	/** Create a thread without the inheritable thread locals of the current caller. */
	private static Thread createThread(Runnable task) {
		Thread thread = new Thread(null, task, "lock-wait", 0, false);
		thread.setDaemon(true);
		return thread;
	}

	@Override
	public <T extends @Nullable Object, E extends Throwable> T execute(LockRequest request, LockCallback<T, E> callback)
			throws E {
		return executeAll(List.of(request), callback);
	}

	@Override
	public <T, E extends Throwable> Optional<T> tryExecute(LockRequest request, LockCallback<@Nullable T, E> callback)
			throws E {
		TriedCallback<@Nullable T, E> tried = new TriedCallback<>(callback);
		try {
			return Optional.ofNullable(execute(request, tried));
		}
		catch (LockNotAcquiredException ex) {
			return tried.skipped(ex);
		}
	}

	@Override
	public <T extends @Nullable Object, E extends Throwable> T executeAll(List<LockRequest> requests,
			LockCallback<T, E> callback) throws E {
		TransactionSections sections = this.transactions;
		List<LockRequest> inTransaction = (sections != null) ? requests(requests, LockMode.CORRECTNESS) : List.of();
		if (sections != null && !inTransaction.isEmpty()) {
			inTransaction.forEach(this.leases::prepare);
			List<LockRequest> others = requests(requests, LockMode.EFFICIENCY);
			return others.isEmpty() ? sections.execute(inTransaction, callback)
					: executeAll(others, (lease) -> sections.execute(inTransaction, callback));
		}
		LockedSection section = enter(requests);
		T result = call(section, callback);
		section.leave(null);
		return result;
	}

	private static List<LockRequest> requests(List<LockRequest> requests, LockMode mode) {
		return requests.stream().filter((request) -> request.mode() == mode).toList();
	}

	@Override
	public <T extends @Nullable Object, E extends Throwable> CompletableFuture<T> executeAllAsync(
			List<LockRequest> requests, LockCallback<? extends CompletionStage<T>, E> callback) throws E {
		LockedSection section = enter(requests);
		CompletableFuture<T> stage = call(section,
				(lease) -> Objects.requireNonNull(callback.doWithLock(lease), "The callback returned no stage")
					.toCompletableFuture());
		// A caller that cancels the result does not cancel the stage, whose work goes on
		CompletableFuture<T> result = new CompletableFuture<>();
		// An event loop may complete the stage
		Executor executor = stage.isDone() ? Runnable::run : this.blocking;
		var unused = stage.whenCompleteAsync((value, failure) -> {
			Throwable reason = failure;
			try {
				section.leave((failure != null) ? LockLines.cause(failure) : null);
			}
			catch (RuntimeException | Error ex) {
				reason = ex;
			}
			if (reason != null) {
				result.completeExceptionally(reason);
			}
			else {
				result.complete(value);
			}
		}, executor);
		return result;
	}

	@Override
	public LockLease acquire(LockRequest request) {
		HeldLease lease = this.leases.obtainToHandOut(request);
		return new LeaseHandle(lease, CurrentLock.bind(lease));
	}

	@Override
	public LockLease acquireDetached(LockRequest request) {
		return new LeaseHandle(this.leases.obtainDetached(request), () -> {
		});
	}

	@Override
	public Optional<LockLease> tryAcquire(LockRequest request) {
		try {
			return Optional.of(acquire(request));
		}
		catch (LockNotAcquiredException ex) {
			TriedCallback.requireBusy(ex);
			return Optional.empty();
		}
	}

	@Override
	public Optional<LockHolder> findHolder(String key) {
		return this.held.find(LockRequest.of(key).key()).map(HeldLocks.HeldLock::holder);
	}

	private LockedSection enter(List<LockRequest> requests) {
		List<LockRequest> missing = requests.stream().filter((request) -> heldBySender(request) == null).toList();
		if (missing.isEmpty()) {
			return new LockedSection(Objects.requireNonNull(heldBySender(requests.get(0))), List.of());
		}
		try {
			List<HeldLease> held = this.leases.obtain(missing);
			return new LockedSection(held.get(held.size() - 1), held);
		}
		catch (LockUnavailableException ex) {
			return withoutLock(missing, ex);
		}
	}

	/**
	 * Return the lease of the sender of the call that this thread serves. A method that
	 * acquires the same lock enters it again, and fails if the sender has lost it.
	 * @return {@code null} if the sender does not hold the lock
	 */
	@Nullable SenderLease heldBySender(LockRequest request) {
		for (LockLease lease : CurrentLock.leases(request.key())) {
			if (lease instanceof SenderLease sent && sent.isOf(request.key(), this.settings)) {
				return sent.reenter();
			}
		}
		return null;
	}

	/**
	 * Return a critical section that runs without its locks, since a store is
	 * unavailable.
	 * @throws LockUnavailableException unless the user has chosen that
	 */
	LockedSection withoutLock(List<LockRequest> requests, LockUnavailableException reason) {
		for (LockRequest request : requests) {
			if (request.mode() != LockMode.EFFICIENCY || this.settings.onUnavailable() != OnUnavailable.RUN
					|| !this.leases.isGranting()) {
				throw reason;
			}
			logger.warn("Running without lock %s (lock.efficiency.on-unavailable=run): %s"
				.formatted(request.description(), reason.getMessage()));
		}
		return new LockedSection(new NoLease(requests.get(requests.size() - 1)), List.of());
	}

	/** Call the callback, and leave the locks if it fails. */
	private static <T extends @Nullable Object, E extends Throwable> T call(LockedSection section,
			LockCallback<T, E> callback) throws E {
		try (CurrentLock.Scope scope = section.begin()) {
			return callback.doWithLock(section.lease());
		}
		catch (Throwable ex) {
			section.leave(ex);
			throw ex;
		}
	}

	/**
	 * Return the locks that callers of this process hold or wait for. Locks that belong
	 * to a transaction are not among them.
	 * @return the locks, in any order
	 */
	public List<LocalLock> locks() {
		return this.lines.locks();
	}

	/**
	 * Release a lock although its critical section still runs. The holder loses its
	 * lease: it is notified as if the lock had expired, and it cannot commit a fenced
	 * transaction any more.
	 * @param key the key
	 * @param owner the {@linkplain LocalLock#owner() owner} of the entry to release
	 * @param reason why, for the holder and the log
	 * @return whether a caller of this process held the lock as that owner
	 */
	public boolean revoke(String key, String owner, String reason) {
		return this.lines.revoke(key, owner, new IllegalStateException(reason));
	}

	Leases leases() {
		return this.leases;
	}

	/** Return the executor for what may block a thread that must not be blocked. */
	Executor blocking() {
		return this.blocking;
	}

	/**
	 * Begin or stop granting locks to new callers. A critical section that holds a lock
	 * can still acquire others, which it may need to end.
	 */
	void grant(boolean granting) {
		this.leases.grant(granting);
	}

	/**
	 * End the leases that are still held, and grant no other, also not to critical
	 * sections that hold one.
	 * @return completes when the releases have been sent
	 */
	CompletableFuture<Void> endLeases() {
		this.leases.end();
		return CompletableFuture.allOf(this.lines.leases()
			.stream()
			.map((lease) -> CompletableFuture.runAsync(lease::end, this.blocking))
			.toArray(CompletableFuture<?>[]::new));
	}

	/** Return whether no caller holds a lock or waits for one. */
	boolean isIdle() {
		return this.lines.isIdle();
	}

	/**
	 * Grant no locks to new callers and stop renewing. Leases that are still held are
	 * released when their critical sections end, or expire with their ttl.
	 */
	@Override
	public void close() {
		grant(false);
		this.lines.close();
	}

}
