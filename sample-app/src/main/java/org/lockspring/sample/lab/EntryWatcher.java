package org.lockspring.sample.lab;

import java.util.Map;

import io.lettuce.core.RedisClient;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;

/**
 * Publishes when Redis creates and removes the entries of locks. Redis reports every
 * change and its cause, whereas a poll would take two entries in a row for one.
 */
final class EntryWatcher implements AutoCloseable {

	private final Run run;

	private final RedisClient client;

	EntryWatcher(Run run, int port) {
		this.run = run;
		this.client = RedisClient.create("redis://127.0.0.1:" + port);
	}

	/**
	 * Publish the changes to a lock in a lane, from now on.
	 */
	void watch(Lane lane, String key) {
		// For each key (K): generic commands (g), those of strings ($), and expiry (x)
		this.client.connect().sync().configSet("notify-keyspace-events", "Kg$x");
		StatefulRedisPubSubConnection<String, String> connection = this.client.connectPubSub();
		connection.addListener(new RedisPubSubAdapter<>() {

			@Override
			public void message(String pattern, String channel, String change) {
				publish(lane, key, change);
			}

		});
		connection.sync().psubscribe("__keyspace@0__:*" + key + "*");
	}

	private void publish(Lane lane, String key, String change) {
		Map<String, Object> details = Map.of("lock", key, "change", change);
		switch (change) {
			case "set" ->
				this.run.publish("acquired", lane.id(), "Redis has locked the key, and the reply gets lost", details);
			case "del" ->
				this.run.publish("released", lane.id(), "Redis deletes the lock, as the client has asked", details);
			case "expired" -> this.run.publish("released", lane.id(), "Redis lets the lock expire", details);
			default -> {
				// Neither begins nor ends a lock
			}
		}
	}

	/**
	 * Return whether an entry has ended because a client has deleted it.
	 */
	static boolean isDeletion(Event released) {
		return "del".equals(released.details().get("change"));
	}

	@Override
	public void close() {
		this.client.close();
	}

}
