package org.lockspring.leader;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockException;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ManagedLease;
import org.lockspring.fencing.StaleFencingTokenException;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;

/**
 * Takes part in the election of one leader among all instances. The leader is the
 * instance that holds the lock {@code leader:<name>}, which is renewed for as long as the
 * instance runs. As a bean, an election begins when the application has started. When the
 * application begins to shut down, another instance takes over at once.
 * <p>
 * If the store does not renew the lease, the leadership ends <em>before</em> another
 * instance can be elected: when a quarter of the ttl is left (a quarter of the session,
 * where a session holds the lock). From then on, no work of the leader begins, its
 * interruptible work is interrupted, and listeners receive a
 * {@link LeadershipRevokedEvent}. Work that is under way keeps the lock until it ends, or
 * until the lease does.
 * <p>
 * Only a process that stalls for longer than that quarter, for example during a garbage
 * collection, can work beside the next leader. It learns of this when it continues. Until
 * then, only a fencing token protects the data: use
 * {@link org.lockspring.LockMode#CORRECTNESS}.
 *
 * @since 0.1.0
 */
public final class LeaderElection implements SmartLifecycle, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LeaderElection.class);

	/**
	 * To wait is normal for an instance that does not lead. It asks again before the
	 * library reports that it has waited for long.
	 */
	private static final Duration WAIT_TIME = Duration.ofSeconds(5);

	private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);

	private final String name;

	private final LockRequest request;

	private final LockTemplate template;

	private final ApplicationEventPublisher events;

	private final LeaderTimer timer;

	/** The wait for the leadership; {@code null} unless the election runs. */
	private volatile @Nullable InterruptibleWork campaign;

	private volatile @Nullable Leadership leadership;

	/** Completes when the latest campaign has ended. */
	private CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);

	/** Runs the campaign and the listeners. */
	private volatile @Nullable Thread thread;

	/** Whether the latest attempt has failed. Only the thread of the campaign uses it. */
	private boolean failing;

	/**
	 * Create an election that does not run yet.
	 * @param request its key is the name of the election. Its mode and its ttl apply: the
	 * next leader follows a crashed one after the ttl. Everything else has no meaning
	 * here
	 * @param template acquires the lock
	 * @param events receives the {@link LeadershipGrantedEvent} and the
	 * {@link LeadershipRevokedEvent}
	 */
	public LeaderElection(LockRequest request, LockTemplate template, ApplicationEventPublisher events) {
		this(request, template, events, LeaderTimer.SYSTEM);
	}

	LeaderElection(LockRequest request, LockTemplate template, ApplicationEventPublisher events, LeaderTimer timer) {
		this.name = request.key();
		String key = "leader:" + this.name;
		this.request = LockRequest.of(key)
			.withName(key)
			.withCaller("LeaderElection")
			.withMode(request.mode())
			.withTtl(request.ttl())
			.withMaxHold(LockRequest.NO_MAX_HOLD);
		this.template = template;
		this.events = events;
		this.timer = timer;
	}

	/**
	 * Return the name of the election.
	 * @return the key of the request that created it
	 */
	public String getName() {
		return this.name;
	}

	/**
	 * Return the request for the lock that the leader holds.
	 * @return a request
	 */
	public LockRequest getRequest() {
		return this.request;
	}

	/**
	 * Return whether this instance leads. The answer does not need the store. It can be
	 * outdated if the process stalls right after it, so prefer {@link #execute} for work
	 * that no other instance may do at the same time.
	 * @return {@code false} also before the start and after the end of the application
	 */
	public boolean isLeader() {
		Leadership current = this.leadership;
		return current != null && current.isCurrent();
	}

	/**
	 * Run a callback if this instance leads. While it runs, {@link CurrentLock} has the
	 * lease with the fencing token, and its transactions are fenced as under any other
	 * lock.
	 * @param callback the callback
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the result of the callback; empty if this instance does not lead, or if the
	 * callback returned {@code null}
	 * @throws E if the callback throws it
	 * @throws org.lockspring.LockOutcomeUnknownException as
	 * {@link org.lockspring.core.LockOperations#execute}
	 */
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	public <T, E extends Throwable> Optional<T> execute(LockCallback<@Nullable T, E> callback) throws E {
		Leadership current = this.leadership;
		if (current == null || !current.isCurrent()) {
			return Optional.empty();
		}
		AtomicBoolean begun = new AtomicBoolean();
		try {
			return CurrentLock.<Optional<T>, E>with(current.lease(),
					() -> this.template.<T, E>tryExecute(this.request.withWaitTime(Duration.ZERO), (lease) -> {
						begun.set(true);
						// The lease may have ended in between, and this may be another
						// one
						return current.isCurrent() ? callback.doWithLock(lease) : null;
					}));
		}
		catch (LockException | StaleFencingTokenException ex) {
			// A leader whose claim has timed out must not skip its work silently
			if (begun.get() || current.isCurrent()) {
				throw ex;
			}
			return Optional.empty();
		}
	}

	/**
	 * Run a callback as {@link #execute}, and interrupt its thread when the leadership
	 * ends.
	 * @param callback the callback, which must end soon after an interrupt
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return as {@link #execute}
	 * @throws E if the callback throws it
	 */
	public <T, E extends Throwable> Optional<T> executeInterruptibly(LockCallback<@Nullable T, E> callback) throws E {
		Leadership current = this.leadership;
		Optional<T> result = (current != null) ? current.work().<Optional<T>, E>run(() -> execute(callback)) : null;
		return (result != null) ? result : Optional.empty();
	}

	@Override
	public synchronized void start() {
		if (this.campaign == null) {
			InterruptibleWork started = new InterruptibleWork();
			this.campaign = started;
			this.ended = this.ended.thenRunAsync(() -> run(started), this::startThread);
		}
	}

	private void startThread(Runnable task) {
		Thread thread = new Thread(null, task, "leader-" + this.name, 0, false);
		thread.setDaemon(true);
		this.thread = thread;
		thread.start();
	}

	/**
	 * Leave the election. If this instance leads, listeners are notified, and the lock is
	 * released as soon as no work of the leader is under way.
	 */
	@Override
	public void stop() {
		leave().join();
	}

	@Override
	public void stop(Runnable callback) {
		var unused = leave().thenRun(callback);
	}

	private synchronized CompletableFuture<Void> leave() {
		InterruptibleWork stopped = this.campaign;
		this.campaign = null;
		if (stopped != null) {
			stopped.end();
		}
		Leadership current = this.leadership;
		if (current != null) {
			current.end();
		}
		// A listener that ends the election or the application cannot wait for itself
		return (Thread.currentThread() == this.thread) ? CompletableFuture.completedFuture(null) : this.ended;
	}

	@Override
	public boolean isRunning() {
		return this.campaign != null;
	}

	private void run(InterruptibleWork campaign) {
		while (!campaign.isEnded()) {
			try (LockLease lease = acquire(campaign)) {
				if (lease != null) {
					lead((ManagedLease) lease, campaign);
				}
			}
			catch (RuntimeException | Error ex) {
				failed(ex, campaign);
			}
		}
	}

	/** Return the lease of the leader; {@code null} if another instance leads. */
	private @Nullable LockLease acquire(InterruptibleWork campaign) {
		LockLease lease = null;
		try {
			lease = campaign.run(() -> this.template.acquire(this.request.withWaitTime(WAIT_TIME)));
		}
		catch (LockNotAcquiredException ex) {
			// Try again
		}
		this.failing = false;
		return lease;
	}

	private void failed(Throwable failure, InterruptibleWork campaign) {
		if (!this.failing) {
			logger.warn("This instance cannot lead '%s' at the moment, and tries again: %s".formatted(this.name,
					failure.getMessage()), (failure instanceof LockException) ? null : failure);
		}
		this.failing = true;
		try {
			campaign.run(() -> {
				this.timer.sleep(PAUSE_AFTER_FAILURE);
				return true;
			});
		}
		catch (InterruptedException ex) {
			// The election ends
		}
	}

	private void lead(ManagedLease lease, InterruptibleWork campaign) {
		Leadership granted = Leadership.begin(lease, this.timer);
		this.leadership = granted;
		if (campaign.isEnded()) {
			granted.end();
		}
		logger.info("This instance leads '%s'".formatted(this.name));
		boolean announced = true;
		try {
			announced = granted.work().run(() -> {
				this.events.publishEvent(new LeadershipGrantedEvent(this.name, lease.fencingToken()));
				return true;
			}) != null;
			granted.awaitEnd();
		}
		catch (RuntimeException | Error ex) {
			// The interrupt at the end of the leadership is no failure. After any other
			// exception, this instance would keep others from leading and do nothing
			if (!(granted.work().isEnded() && NestedExceptionUtils.getRootCause(ex) instanceof InterruptedException)) {
				throw ex;
			}
		}
		finally {
			granted.end();
			this.leadership = null;
			logger.info("This instance does not lead '%s' any longer".formatted(this.name));
			if (announced) {
				revoke(new LeadershipRevokedEvent(this.name, lease.fencingToken()));
			}
		}
	}

	private void revoke(LeadershipRevokedEvent event) {
		try {
			this.events.publishEvent(event);
		}
		catch (RuntimeException | Error ex) {
			logger.warn("A listener failed on " + event, ex);
		}
	}

}
