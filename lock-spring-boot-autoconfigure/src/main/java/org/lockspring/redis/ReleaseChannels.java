package org.lockspring.redis;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockBackend.Subscription;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.Timeouts;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.data.redis.connection.Message;
import org.springframework.data.redis.connection.MessageListener;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.SubscriptionListener;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.listener.ChannelTopic;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.util.backoff.BackOffExecution;

/**
 * The Redis channels on which the releases of locks are published. Each lock has a
 * channel of its own, so that a process receives only the releases that it waits for. The
 * name of the channel begins with the name of the lock, so that an ACL can allow both
 * with one prefix.
 * <p>
 * The connection of the {@link RedisMessageListenerContainer} is open only while channels
 * are subscribed. A channel stays subscribed for some seconds after its last listener has
 * left, because callers often wait for the same lock again.
 */
final class ReleaseChannels {

	private static final Log logger = LogFactory.getLog(ReleaseChannels.class);

	private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

	private final KeylessCommands keyless;

	private final String address;

	/** The minimum time for which a channel without listeners stays subscribed. */
	private final Duration linger;

	private final Map<String, Channel> channels = new ConcurrentHashMap<>();

	/** Only this thread changes the container, which blocks until Redis has answered. */
	private final LibraryThreads executor = LibraryThreads.atMost(1, "lock-redis-signals");

	private final Container container = new Container();

	private final Reporter reporter;

	private volatile boolean canPublish = true;

	private volatile boolean canSubscribe = true;

	ReleaseChannels(RedisConnectionFactory connectionFactory, KeylessCommands keyless, String address, Duration linger,
			Reporter reporter) {
		this.reporter = reporter;
		this.keyless = keyless;
		this.address = address;
		this.linger = linger;
		CustomizableThreadFactory threads = new CustomizableThreadFactory("lock-redis-signals-");
		threads.setDaemon(true);
		this.container.setConnectionFactory((connectionFactory instanceof JedisConnectionFactory)
				? new JedisSubscriptions(connectionFactory) : connectionFactory);
		this.container.setTaskExecutor(Runnable::run);
		// Jedis blocks a thread for as long as a subscription lasts
		this.container.setSubscriptionExecutor((task) -> threads.newThread(task).start());
		this.container.setRecoveryInterval(RETRY_INTERVAL.toMillis());
		this.container.setMaxSubscriptionRegistrationWaitingTime(RETRY_INTERVAL.toMillis());
		this.container.afterPropertiesSet();
		this.container.start();
	}

	String address() {
		return this.address;
	}

	/**
	 * Return the channel for {@link LockScript#RELEASE}, or an empty text if the user may
	 * not publish.
	 */
	String toPublish(String name) {
		return this.canPublish ? channel(name) : "";
	}

	private static String channel(String name) {
		return name + ":free";
	}

	/** Process the answer of {@link LockScript#RELEASE}. */
	void published(long answer, String channel) {
		if (answer == LockScript.NOT_PUBLISHED) {
			this.canPublish = false;
			reportRefusal("PUBLISH", channel);
		}
	}

	/**
	 * Listen for the releases of a lock, without waiting for Redis. The listener is also
	 * called when the subscription takes effect, possibly before this method returns, and
	 * after a reconnect, because a release may have been missed.
	 * @return {@code null} if the user may not subscribe
	 */
	@Nullable Subscription subscribe(String name, Runnable listener) {
		if (!this.canSubscribe || this.executor.isClosed()) {
			return null;
		}
		Object id = new Object();
		Channel channel = this.channels.compute(channel(name), (key, present) -> {
			Channel current = (present != null) ? present : new Channel(key);
			current.listeners.put(id, listener);
			if (present == null) {
				this.executor.execute(() -> maintain(current));
			}
			return current;
		});
		if (channel.subscribed) {
			listener.run();
		}
		return () -> {
			channel.unusedSince = System.nanoTime();
			channel.listeners.remove(id);
		};
	}

	/**
	 * Subscribe to a channel, or unsubscribe if it has had no listener for a while. This
	 * method schedules its next call for the channel.
	 */
	private void maintain(Channel channel) {
		boolean needed = this.channels.computeIfPresent(channel.name, (name, current) -> {
			boolean unused = channel.listeners.isEmpty()
					&& System.nanoTime() - channel.unusedSince >= this.linger.toNanos();
			return (current == channel && unused) ? null : current;
		}) == channel;
		try {
			if (!needed) {
				this.container.removeMessageListener(channel);
			}
			else if (this.keyless.areDropped()) {
				pollBehindProxy();
			}
			else if (!channel.subscribed) {
				this.container.addMessageListener(channel, ChannelTopic.of(channel.name));
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Redis cannot signal releases at the moment", ex);
			checkRefused(ex);
		}
		if (needed && this.canSubscribe) {
			Duration delay = channel.subscribed ? this.linger : RETRY_INTERVAL;
			this.executor.schedule(delay, () -> maintain(channel));
		}
	}

	/** No WARN, because there is nothing to correct. */
	private void pollBehindProxy() {
		if (this.canSubscribe) {
			this.canSubscribe = false;
			logger.info("The proxy at %s has no Pub/Sub: callers that wait for a lock ask Redis at intervals"
				.formatted(this.address));
		}
	}

	private void checkRefused(Throwable failure) {
		if (RedisFailure.NO_PERMISSION.isIn(failure) || RedisFailure.NO_SUBSCRIBE.isIn(failure)) {
			this.canSubscribe = false;
			reportRefusal("SUBSCRIBE", String.join(" ", this.channels.keySet()));
		}
	}

	private void reportRefusal(String command, String channel) {
		this.reporter.report(new Report(Risk.REFUSED_PUB_SUB, false, "Redis at " + this.address,
				"callers that wait for a lock are not notified of its release and ask Redis at intervals instead",
				"Allow the Redis user PUBLISH, SUBSCRIBE and UNSUBSCRIBE on the channels of lock.namespace, and do not "
						+ "disable these commands")
			.named("redis")
			.on("It has refused %s on channel '%s'".formatted(command, channel)));
	}

	boolean isConnected() {
		return this.container.isListening();
	}

	/**
	 * End all subscriptions and close their connection. This method waits for up to 1 s.
	 * The next subscription opens the connection again.
	 */
	void disconnect() {
		this.channels.clear();
		Timeouts.await(CompletableFuture.runAsync(() -> this.container.setMessageListeners(Map.of()), this.executor),
				Duration.ofSeconds(1));
	}

	void close() {
		if (!this.executor.isClosed()) {
			disconnect();
			this.executor.abort();
		}
	}

	/** The channel of one lock and its listeners in this process. */
	private static final class Channel implements MessageListener, SubscriptionListener {

		private final String name;

		private final Map<Object, Runnable> listeners = new ConcurrentHashMap<>();

		private volatile boolean subscribed;

		private volatile long unusedSince;

		Channel(String name) {
			this.name = name;
		}

		/**
		 * Spring Data also calls this method after a reconnect.
		 */
		@Override
		public void onChannelSubscribed(byte[] channel, long count) {
			this.subscribed = true;
			this.listeners.values().forEach(Runnable::run);
		}

		@Override
		public void onMessage(Message message, byte @Nullable [] pattern) {
			this.listeners.values().forEach(Runnable::run);
		}

	}

	/**
	 * A container that reports itself as stopped once Redis has refused a subscription.
	 * Otherwise, Spring Data would log an ERROR with a stack trace in addition to our
	 * WARN.
	 */
	private final class Container extends RedisMessageListenerContainer {

		@Override
		protected void handleSubscriptionException(CompletableFuture<Void> future, BackOffExecution backOff,
				Throwable cause) {
			checkRefused(cause);
			super.handleSubscriptionException(future, backOff, cause);
		}

		@Override
		public boolean isRunning() {
			return ReleaseChannels.this.canSubscribe && super.isRunning();
		}

	}

}
