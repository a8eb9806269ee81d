package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.observation.LockObservations;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.lockspring.databases.Methods.NOTHING;
import static org.lockspring.databases.ReactiveInstance.PATIENCE;

/** Wherever a claim times out, {@code lock.hold.blocked} counts it once. */
@Tag("slow")
@UsesServer("postgresql")
class BlockedMeterTests extends DatabaseFixture {

	private static final String BRIEF_CLAIMS = "lock.fencing.claim-timeout=1s";

	BlockedMeterTests() {
		super(Engine.POSTGRESQL);
	}

	@Override
	DriverManagerDataSource createDatabase() {
		return SqlServers.withTables(super.createDatabase(), "postgresql", "fence");
	}

	@Test
	void blockingCallsAreCounted() throws SQLException {
		Instance instance = closeAtTheEnd(new Instance(Instance.pool(this.database, 12), "memory", BRIEF_CLAIMS,
				"lock.fencing.jdbc.terminate-stale-transactions=false"));
		Methods methods = instance.methods();
		MeterRegistry meters = instance.get(MeterRegistry.class);
		Map<String, Consumer<String>> calls = Map.ofEntries(
				Map.entry("ahead", (key) -> instance.get(LockTemplate.class)
					.execute(LockRequest.of(key).withMode(LockMode.CORRECTNESS), (lease) -> lease.fencingToken())),
				Map.entry("begin", (key) -> methods.now(key, NOTHING)),
				Map.entry("inside", (key) -> instance.inTransaction(() -> methods.waiting(key, NOTHING))),
				Map.entry("joint", (key) -> methods.waitingForBoth(key + ":a", key + ":b", NOTHING)),
				Map.entry("once", (key) -> methods.once(key, NOTHING)));
		// The second round finds keys that are known to be blocked
		assertCounted(calls, 2, meters);

		instance.fenced("caught", () -> {
			try (Connection stalled = blockAllKeys()) {
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> instance.inTransaction(NOTHING));
				stalled.rollback();
			}
			catch (SQLException ex) {
				throw new IllegalStateException(ex);
			}
		});
		assertCount(meters, 2 * calls.size() + 1);
	}

	@Test
	void reactiveCallsAreCounted() throws SQLException {
		ReactiveInstance instance = closeAtTheEnd(
				new ReactiveInstance(this.database, "", List.of(Meters.class), BRIEF_CLAIMS));
		ReactiveInstance.Methods methods = instance.methods;
		Mono<Void> work = instance.client.sql("SELECT 1").then();
		// A first connection may take longer than a short claim timeout
		work.block(PATIENCE);
		assertCounted(Map.ofEntries(
				Map.entry("ahead", (key) -> methods.facade(List.of(key), methods.unlocked(work)).block(PATIENCE)),
				Map.entry("begin", (key) -> methods.correct(List.of(key), work).block(PATIENCE)),
				Map.entry("inside", (key) -> methods.unlocked(methods.correct(List.of(key), work)).block(PATIENCE)),
				Map.entry("joint", (key) -> methods.correct(List.of(key + ":a", key + ":b"), work).block(PATIENCE))), 1,
				instance.get(MeterRegistry.class));
	}

	/** Make each call with its name as the key, first while that is free. */
	private void assertCounted(Map<String, Consumer<String>> calls, int rounds, MeterRegistry meters)
			throws SQLException {
		// From its second call on, a method claims only in its transaction
		calls.forEach((key, call) -> call.accept(key));
		assertCount(meters, 0);
		try (Connection stalled = blockAllKeys()) {
			for (int round = 1; round <= rounds; round++) {
				List<Caller> started = new ArrayList<>();
				calls.forEach((key, call) -> started.add(this.callers.start(() -> call.accept(key))));
				started.forEach((caller) -> caller.assertFailsWith(LockUnavailableException.class));
				assertCount(meters, round * calls.size());
			}
			stalled.rollback();
		}
	}

	private Connection blockAllKeys() throws SQLException {
		Connection connection = this.database.getConnection();
		connection.setAutoCommit(false);
		on(connection).update("UPDATE lock_fence SET owner = owner");
		return connection;
	}

	private static void assertCount(MeterRegistry meters, int expected) {
		// The end of a hold is its last event
		Callers.soon().until(() -> calls(meters, "lock.hold") == calls(meters, "lock.acquire"));
		assertThat(meters.find("lock.hold.blocked").counters().stream().mapToDouble(Counter::count).sum())
			.isEqualTo(expected);
	}

	private static long calls(MeterRegistry meters, String timer) {
		return meters.find(timer).timers().stream().mapToLong(Timer::count).sum();
	}

	static class Meters {

		@Bean
		SimpleMeterRegistry meters() {
			return new SimpleMeterRegistry();
		}

		@Bean
		LockObservations observations(SimpleMeterRegistry meters) {
			ObservationRegistry registry = ObservationRegistry.create();
			registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
			return new LockObservations(registry, null);
		}

	}

}
