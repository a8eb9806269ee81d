package org.lockspring.leader;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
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
import org.lockspring.core.internal.hook.LeaderKeys;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.Assert;

/**
 * Takes part in the election of one leader among all instances. The leader is the
 * instance that holds the lock {@code leader:<name>}, which is renewed for as long as the
 * instance runs. As a bean, an election begins when the application has started. When the
 * application begins to shut down, another instance takes over at once. The properties
 * {@code lock.leader.*} apply to beans, and can keep this instance out of the election.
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

	/**
	 * The first attempt only has to find out whether another instance leads. It waits a
	 * little, because instances that start together can split the votes of a quorum.
	 */
	private static final Duration FIRST_WAIT_TIME = Duration.ofMillis(200);

	private static final Duration FIRST_ELECTION_TIMEOUT = Duration.ofSeconds(10);

	/** Several times the longest pause between two requests of a waiting instance. */
	private static final Duration ABSENCE = Duration.ofSeconds(5);

	/**
	 * For how long an instance that only stands during calls stays after one. A trigger
	 * that reaches all instances at nearly the same time must run on only one.
	 */
	private static final Duration LINGER = Duration.ofSeconds(5);

	private static final Duration RELEASE_POLL_INTERVAL = Duration.ofMillis(100);

	/**
	 * All elections of the process. Their events cannot refer to them, and not all of
	 * them are beans.
	 */
	private static final Set<LeaderElection> instances = Collections.newSetFromMap(new WeakHashMap<>());

	private final String name;

	private final LockRequest request;

	private final LockTemplate template;

	private final ApplicationEventPublisher events;

	private final LeaderTimer timer;

	private volatile Candidacy candidacy = Candidacy.PERMANENT;

	private Duration firstElectionTimeout = FIRST_ELECTION_TIMEOUT;

	private volatile boolean running;

	/** Whether a call may start the election. */
	private volatile boolean earlyStart;

	/** The threads whose calls were skipped before the first start. */
	private final Set<Thread> earlyCallers = Collections.newSetFromMap(new WeakHashMap<>());

	private boolean neverStarted = true;

	/** The calls under way, if this instance only stands during calls. */
	private int calls;

	private long endedCalls;

	private @Nullable Future<?> withdrawal;

	/** {@code null} unless this instance stands. */
	private volatile @Nullable Campaign campaign;

	private volatile @Nullable Leadership leadership;

	/** Outlives its leadership, because a multicaster may deliver the event late. */
	private volatile @Nullable Announcement announcement;

	/** Completes when the latest campaign has ended. */
	private CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);

	/** Runs the campaign and publishes the events. */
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
		String key = LeaderKeys.of(this.name);
		this.request = LockRequest.of(key)
			.withName(key)
			.withCaller("LeaderElection")
			.withMode(request.mode())
			.withTtl(request.ttl())
			.withMaxHold(LockRequest.NO_MAX_HOLD);
		this.template = template;
		this.events = events;
		this.timer = timer;
		synchronized (instances) {
			instances.add(this);
		}
	}

	private static List<LeaderElection> all() {
		synchronized (instances) {
			return List.copyOf(instances);
		}
	}

	/** Return the names of the elections that have a publisher. */
	static List<String> publishingTo(ApplicationEventPublisher events) {
		return all().stream()
			.filter((election) -> election.events.equals(events))
			.map(LeaderElection::getName)
			.toList();
	}

	/** Return who published an event; {@code null} if no election did. */
	static @Nullable Announcement announcementOf(LeadershipGrantedEvent event) {
		for (LeaderElection election : all()) {
			Announcement latest = election.announcement;
			if (latest != null && latest.isOf(event)) {
				return latest;
			}
		}
		return null;
	}

	synchronized void configure(Candidacy candidacy, Duration firstElectionTimeout) {
		// An application that has started the election itself has work for it
		this.candidacy = (this.running && candidacy == Candidacy.DURING_CALLS) ? Candidacy.PERMANENT : candidacy;
		this.firstElectionTimeout = firstElectionTimeout;
		if (candidacy == Candidacy.NONE) {
			endCampaign();
		}
	}

	synchronized void allowEarlyStart(boolean allowed) {
		this.earlyStart = allowed && !this.running;
	}

	/** Return, only once, whether the current thread has called before the start. */
	synchronized boolean wasCalledTooEarly() {
		return this.earlyCallers.remove(Thread.currentThread());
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
	 * Return whether this instance leads. The answer does not need the store, and does
	 * not wait for the first election. It can be outdated if the process stalls right
	 * after it, so prefer {@link #execute} for work that no other instance may do at the
	 * same time.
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
	 * <p>
	 * After the start, a call waits until this instance knows whether it leads. The wait
	 * ends 10 seconds after the start at the latest
	 * ({@code lock.leader.first-election-timeout}), or with an interrupt, which stays
	 * set.
	 * @param callback the callback
	 * @param <T> the type of the result
	 * @param <E> the type of the callback's exception
	 * @return the result of the callback; empty if this instance does not lead, or if the
	 * callback returned {@code null}
	 * @throws E if the callback throws it
	 * @throws org.lockspring.LockOutcomeUnknownException as
	 * {@link org.lockspring.core.LockOperations#execute}
	 */
	public <T, E extends Throwable> Optional<T> execute(LockCallback<@Nullable T, E> callback) throws E {
		return call(callback, false);
	}

	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	private <T, E extends Throwable> Optional<T> executeAs(Leadership current, LockCallback<@Nullable T, E> callback)
			throws E {
		if (!current.isCurrent()) {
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
		return call(callback, true);
	}

	private <T, E extends Throwable> Optional<T> call(LockCallback<@Nullable T, E> callback, boolean interruptible)
			throws E {
		// The election would wait for a thread that waits for the election
		boolean mayWait = !isOwnThread();
		boolean counted = mayWait && (!this.running || this.candidacy == Candidacy.DURING_CALLS) && beginCall();
		try {
			Campaign standing = this.campaign;
			if (mayWait && standing != null) {
				standing.awaitDecision();
			}
			Leadership current = this.leadership;
			if (current == null) {
				return Optional.empty();
			}
			Optional<T> result = interruptible ? current.work().<Optional<T>, E>run(() -> executeAs(current, callback))
					: executeAs(current, callback);
			return (result != null) ? result : Optional.empty();
		}
		finally {
			if (counted) {
				endCall();
			}
		}
	}

	/** Start what a call needs, and return whether it must {@link #endCall() end}. */
	private synchronized boolean beginCall() {
		if (this.earlyStart) {
			start();
		}
		else if (this.neverStarted) {
			this.earlyCallers.add(Thread.currentThread());
		}
		if (!this.running || this.candidacy != Candidacy.DURING_CALLS) {
			return false;
		}
		this.calls++;
		beginCampaign(FIRST_ELECTION_TIMEOUT);
		return true;
	}

	private synchronized void endCall() {
		this.calls--;
		long ended = ++this.endedCalls;
		cancelWithdrawal();
		if (this.campaign != null) {
			this.withdrawal = this.timer.schedule(LINGER.toNanos(), () -> withdrawUnlessCalledSince(ended));
		}
	}

	private synchronized void cancelWithdrawal() {
		if (this.withdrawal != null) {
			this.withdrawal.cancel(false);
		}
	}

	private synchronized void withdrawUnlessCalledSince(long ended) {
		if (this.calls == 0 && this.endedCalls == ended) {
			endCampaign();
		}
	}

	private boolean isOwnThread() {
		Announcement latest = this.announcement;
		return Thread.currentThread().equals(this.thread) || (latest != null && latest.isListening());
	}

	/**
	 * Give up the leadership, and leave the next election to the other instances for five
	 * seconds.
	 * @return as {@link #stepDown(Duration)}
	 */
	public boolean stepDown() {
		return stepDown(ABSENCE);
	}

	/**
	 * Give up the leadership, and stand again later. Listeners are notified, and the lock
	 * is released as soon as no work of the leader is under way. This method does not
	 * wait for that, so the work itself may call it.
	 * @param absence for how long after the release this instance does not stand. A
	 * waiting instance can need a second to notice the release
	 * @return whether this instance led; if not, the call has no effect
	 * @throws IllegalArgumentException if the absence is not between 1 ms and 365 days
	 */
	public boolean stepDown(Duration absence) {
		Assert.isTrue(absence.compareTo(Duration.ofMillis(1)) >= 0 && absence.compareTo(Duration.ofDays(365)) <= 0,
				() -> "The time for which the leader of '%s' steps down must be between 1ms and 365d"
					.formatted(this.name));
		Leadership current = this.leadership;
		if (current == null || !current.isCurrent()) {
			return false;
		}
		current.stepDown(absence);
		return true;
	}

	@Override
	public synchronized void start() {
		if (this.candidacy == Candidacy.PERMANENT) {
			beginCampaign(this.firstElectionTimeout);
		}
		this.earlyStart = false;
		this.neverStarted = false;
		// Last, because a call that sees it expects the campaign
		this.running = true;
	}

	private synchronized void beginCampaign(Duration timeout) {
		if (this.campaign == null) {
			Campaign started = Campaign.begin(this.name, timeout, this.timer);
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
		this.running = false;
		this.earlyStart = false;
		endCampaign();
		// A listener that ends the election or the application cannot wait for itself
		return isOwnThread() ? CompletableFuture.completedFuture(null) : this.ended;
	}

	private synchronized void endCampaign() {
		cancelWithdrawal();
		Campaign stopped = this.campaign;
		this.campaign = null;
		if (stopped != null) {
			stopped.end();
		}
		Leadership current = this.leadership;
		if (current != null) {
			current.end();
		}
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

	private void run(Campaign campaign) {
		while (!campaign.isEnded()) {
			Leadership granted = null;
			try (LockLease lease = acquire(campaign)) {
				if (lease != null) {
					granted = Leadership.begin(ManagedLease.of(lease), this.timer);
					lead(granted, campaign);
				}
			}
			catch (RuntimeException | Error ex) {
				failed(ex, campaign);
			}
			if (granted != null && !granted.absence().isZero()) {
				standAside(granted, campaign);
			}
		}
	}

	/** Return the lease of the leader; {@code null} if another instance leads. */
	private @Nullable LockLease acquire(Campaign campaign) {
		LockRequest attempt = this.request.withWaitTime(campaign.isDecided() ? WAIT_TIME : FIRST_WAIT_TIME);
		LockLease lease = null;
		try {
			lease = campaign.work().run(() -> this.template.acquire(attempt));
		}
		catch (LockNotAcquiredException ex) {
			campaign.decide();
		}
		this.failing = false;
		return lease;
	}

	private void failed(Throwable failure, Campaign campaign) {
		if (!this.failing) {
			logger.warn("This instance cannot lead '%s' at the moment, and tries again: %s".formatted(this.name,
					failure.getMessage()), (failure instanceof LockException) ? null : failure);
		}
		this.failing = true;
		if (this.candidacy == Candidacy.DURING_CALLS) {
			// Calls begin campaigns again and again, and each would wait for the timeout
			campaign.decide();
		}
		campaign.pause(PAUSE_AFTER_FAILURE);
	}

	/** The other instances get their chance when the last work has released the lock. */
	private void standAside(Leadership over, Campaign campaign) {
		while (over.lease().acquisition().isValid() && !campaign.isEnded()) {
			campaign.pause(RELEASE_POLL_INTERVAL);
		}
		campaign.pause(over.absence());
	}

	private void lead(Leadership granted, Campaign campaign) {
		FencingToken token = granted.lease().fencingToken();
		Announcement announced = new Announcement(new LeadershipGrantedEvent(this.name, token), granted, this.timer);
		this.announcement = announced;
		this.leadership = granted;
		if (campaign.isEnded()) {
			granted.end();
		}
		// Before the listeners run, which may never return
		campaign.decide();
		logger.info("This instance leads '%s'".formatted(this.name));
		announced.publish(this.events);
		granted.ending().join();
		granted.end();
		this.leadership = null;
		logger.info("This instance no longer leads '%s'".formatted(this.name));
		// A listener that ignores the interrupt must not keep the news from the others
		// until the next leader has begun
		announced.awaitListeners(granted.margin().dividedBy(2));
		if (announced.isPublished()) {
			revoke(new LeadershipRevokedEvent(this.name, token));
		}
		announced.finish();
	}

	private void revoke(LeadershipRevokedEvent event) {
		try {
			this.events.publishEvent(event);
		}
		catch (RuntimeException | Error ex) {
			logger.warn("A leadership listener has thrown an exception while handling " + event, ex);
		}
	}

}
