package org.lockspring.sample.lab;

import java.io.Closeable;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.lockspring.LockHolder;
import org.lockspring.LockMode;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockOperations;
import org.lockspring.sample.embedded.EmbeddedRedis;
import org.lockspring.sample.embedded.EmbeddedRedlock;
import org.lockspring.sample.embedded.FreePort;
import org.lockspring.sample.lab.Verdict.Fact;
import org.lockspring.sample.lab.Verdict.Outcome;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.util.StringUtils;

/**
 * Experiments in which two instances deposit money in one account while something fails.
 * The balance shows at the end whether a deposit was lost.
 */
@Component
class DepositScenarios {

	private static final Lane FIRST = new Lane("worker-1", "Instance 1");

	private static final Lane SECOND = new Lane("worker-2", "Instance 2");

	private static final String DEPOSIT = "depositInCorrectness";

	private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

	private final Instances instances;

	private final LockBackends stores;

	private final LockOperations locks;

	private final JdbcClient jdbc;

	DepositScenarios(Instances instances, LockBackends stores, LockOperations locks, JdbcClient jdbc) {
		this.instances = instances;
		this.stores = stores;
		this.locks = locks;
		this.jdbc = jdbc;
	}

	/**
	 * Stop the first instance between its read and its write, until its lock has expired
	 * and the second one has finished.
	 */
	Verdict pause(Run run, LockMode mode, String deposit) throws Exception {
		// Otherwise, the pause would have to fall between the holder's check and its
		// write
		Map<String, ?> unchecked = Map.of("lock.efficiency.on-unavailable", "run");
		return run(run, this.stores.require(mode).name(), unchecked, (first, second, account) -> {
			first.begin(deposit, account);
			first.await("read");
			try (Closeable stopped = first.stop()) {
				second.begin(deposit, account);
				awaitExpiry(run, "account:" + account);
				second.awaitAcceptedWrite();
				second.await("released");
			}
			first.goOn();
			first.await("lost");
			first.awaitAcceptedWrite();
			return "The database refused the late write of Instance 1, which then tried again.";
		});
	}

	/**
	 * Wait until the store has ended the lock of the first instance.
	 */
	private void awaitExpiry(Run run, String key) {
		Optional<LockHolder> holder = this.locks.findHolder(key);
		while (holder.isPresent() && holder.get().instance().equals(FIRST.name())) {
			Duration remaining = holder.get().remaining();
			run.sleep((remaining != null && remaining.compareTo(POLL_INTERVAL) < 0) ? remaining : POLL_INTERVAL);
			holder = this.locks.findHolder(key);
		}
		run.publish("expired", "store", "The lock of Instance 1 expires", Map.of("lock", key));
	}

	/**
	 * Stop the first instance in the transaction that holds the lock.
	 */
	Verdict pauseInTransaction(Run run) throws Exception {
		return run(run, "transaction", Map.of("lock.tables.initialize", "always"), (first, second, account) -> {
			first.begin(DEPOSIT, account);
			first.await("read");
			try (Closeable stopped = first.stop()) {
				second.begin(DEPOSIT, account);
				second.await("waiting");
				// Any other lock would have expired by then
				run.sleep(Instances.TTL.multipliedBy(2));
			}
			first.goOn();
			first.awaitAcceptedWrite();
			second.awaitAcceptedWrite();
			return "Instance 2 got the lock when the transaction of Instance 1 had ended, and not before.";
		});
	}

	/**
	 * Kill Redis while the first instance holds a lock, and start it without its data.
	 */
	Verdict restartRedis(Run run) throws Exception {
		int port = FreePort.find();
		try (EmbeddedRedis redis = new EmbeddedRedis(port)) {
			return run(run, "redis", redis.properties(), (first, second, account) -> {
				first.begin(DEPOSIT, account);
				first.await("read");
				redis.close();
				run.publish("fault", "store", "Redis ends, and forgets all locks", Map.of());
				try (EmbeddedRedis empty = new EmbeddedRedis(port)) {
					run.publish("fault", "store", "Redis starts again, without its data", Map.of());
					second.begin(DEPOSIT, account);
					second.awaitAcceptedWrite();
					first.goOn();
					first.awaitAcceptedWrite();
				}
				return "The token of Instance 2 was higher, so the database refused the late write of Instance 1.";
			});
		}
	}

	/**
	 * Kill two of five servers, and then a third one.
	 */
	Verdict killRedlockServers(Run run) throws Exception {
		List<String> nodes = Stream.generate(FreePort::find)
			.distinct()
			.limit(5)
			.map((port) -> "redis://127.0.0.1:" + port)
			.toList();
		Map<String, ?> properties = Map.of("lock.redlock.nodes", String.join(",", nodes), "lock.redlock.bootstrap",
				true, "lock.redlock.node-timeout", "1s", "lock.wait-time", "4s");
		try (EmbeddedRedlock servers = new EmbeddedRedlock(nodes)) {
			return run(run, "redlock", properties, (first, second, account) -> {
				first.goOn();
				first.begin(DEPOSIT, account);
				first.awaitAcceptedWrite();
				servers.stop(0);
				servers.stop(1);
				run.publish("fault", "store", "Two of the five servers end", Map.of());
				second.begin(DEPOSIT, account);
				second.awaitAcceptedWrite();
				servers.stop(2);
				run.publish("fault", "store", "A third server ends, and two are left", Map.of());
				first.begin(DEPOSIT, account);
				first.await("busy");
				return "Three of five servers still granted a lock. Two of them granted none, so nobody could write.";
			});
		}
	}

	private Verdict run(Run run, String store, Map<String, ?> properties, Steps steps) throws Exception {
		run.begin(lanes(store));
		Map<String, Object> all = new HashMap<>(properties);
		all.put("lock.correctness.backend", store);
		all.put("lock.efficiency.backend", store.equals("transaction") ? "jdbc" : store);
		// The instances have a deposit for each mode, and an experiment uses one of them
		all.put("lock.intended.key-in-two-stores", "account:*");
		// The database compares only tokens of the same store, so each has its account
		try (Savings savings = Savings.open(this.jdbc, "savings-" + store);
				RunningInstance first = this.instances.start(run, FIRST, all);
				RunningInstance second = this.instances.start(run, SECOND, all)) {
			first.await("progress");
			second.await("progress");
			second.goOn();
			String reason = steps.perform(first, second, savings.id());
			long expected = Savings.AT_FIRST + 2 * Savings.DEPOSIT;
			long found = savings.balance();
			List<Fact> facts = List.of(new Fact("Money expected", String.valueOf(expected)),
					new Fact("Money found", String.valueOf(found)), firstWrite(first), token(first), token(second));
			return (found == expected) ? new Verdict(Outcome.SAFE, reason + " No money is missing.", facts)
					: new Verdict(Outcome.DAMAGE,
							"Both instances held the lock at once, and one write replaced the other: %d are missing."
								.formatted(expected - found),
							facts);
		}
	}

	private static Lane[] lanes(String store) {
		Lane database = new Lane("resource", "Database");
		return store.equals("transaction") ? new Lane[] { FIRST, SECOND, database }
				: new Lane[] { FIRST, SECOND, new Lane("store", StringUtils.capitalize(store)), database };
	}

	private static Fact firstWrite(RunningInstance instance) {
		return new Fact("First write of " + instance,
				instance.awaitFirstWrite().kind().equals("write-refused") ? "refused" : "accepted");
	}

	private static Fact token(RunningInstance instance) {
		Object token = instance.await("acquired").details().getOrDefault("token", "none");
		return new Fact("Token of " + instance, token.toString());
	}

	private interface Steps {

		/**
		 * Perform the experiment.
		 * @return the reason why no money is missing, if none is
		 */
		String perform(RunningInstance first, RunningInstance second, String account) throws Exception;

	}

}
