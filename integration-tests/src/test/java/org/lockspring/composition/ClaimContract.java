package org.lockspring.composition;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockRetryPredicate;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.observation.LockObservations;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** What a claim does in a blocking and in a reactive transaction alike. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ClaimContract {

	static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final Map<String, Fixture> fixtures = new HashMap<>();

	private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

	final Reporter reporter = new Reporter();

	/** Return an engine whose claims wait for one second. */
	abstract Engine start(DriverManagerDataSource database, MemoryLockBackend store);

	LockObservations observations() {
		ObservationRegistry registry = ObservationRegistry.create();
		registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(this.meters));
		return new LockObservations(registry, null);
	}

	private long conflicts() {
		return this.meters.find("lock.hold.conflict").counters().stream().mapToLong((one) -> (long) one.count()).sum();
	}

	@AfterAll
	void stop() {
		this.fixtures.values().forEach((fixture) -> fixture.engine().close());
	}

	@OnBothDatabases
	void lockAfterAReadIsRefusedForAnOldSnapshotAndCanBeRetried(String platform) {
		Fixture given = fixture(platform);
		long conflicts = conflicts();
		Throwable refusal = catchThrowable(() -> given.engine().depositAfterRead(given.engine()::deposit));
		assertThat(conflicts()).isEqualTo(conflicts + 1);
		assertThat(this.reporter.reports()).singleElement()
			.matches((report) -> report.remedy().contains("READ COMMITTED"));
		assertThat(refusal).hasMessageContaining("READ COMMITTED").matches(new LockRetryPredicate());
		assertThat(refusal).as("answered with 409").isInstanceOf(TransactionConflict.class);
		assertThat(given.balance()).isEqualTo(1);

		given.engine().depositAfterRead(() -> {
		});
		assertThat(given.balance()).isEqualTo(2);
	}

	/** The next holder waits for the row that the refused claim has locked. */
	@OnBothDatabases
	void refusedTransactionDoesNotWaitForTheNextHolder(String platform) {
		Fixture given = fixture(platform);
		try (LockTemplate rival = new LockTemplate(given.store(), LongTtl.settings("app"))) {
			List<LockLease> next = new ArrayList<>();
			Throwable refusal = catchThrowable(() -> given.engine()
				.depositAfterRead(given.engine()::deposit, () -> next.add(rival.acquireDetached(REQUEST))));
			assertThat(next).hasSize(1).first().satisfies(LockLease::close);
			assertThat(refusal).isInstanceOf(TransactionConflict.class);
		}
		given.engine().depositAfterRead(() -> {
		});
		assertThat(given.balance()).isEqualTo(2);
	}

	@Test
	@UsesServer("postgresql")
	void firstClaimWhoseSnapshotPrecedesItsWaitCanBeRetried() throws SQLException {
		Fixture given = fixture("postgresql");
		try (Connection older = given.holdClaim()) {
			CompletableFuture<Throwable> refusal = CompletableFuture
				.supplyAsync(() -> catchThrowable(given.engine()::deposit));
			await().pollInterval(Duration.ofMillis(5))
				.pollDelay(Duration.ZERO)
				.until(() -> refusal.isDone() || !given.jdbc()
					.queryForList("SELECT 1 FROM pg_stat_activity WHERE datname = current_database() "
							+ "AND wait_event_type = 'Lock'")
					.isEmpty());
			older.commit();
			// A slow machine may reach the claim's timeout first
			assertThat(refusal.join()).matches(new LockRetryPredicate());
		}
		assertThat(given.balance()).isZero();
	}

	@OnBothDatabases
	void firstClaimWaitsForAStalledHolderOnlyUntilItsTimeout(String platform) throws SQLException {
		Fixture given = fixture(platform);
		try (Connection older = given.holdClaim()) {
			assertThat(CompletableFuture.supplyAsync(() -> catchThrowable(given.engine()::deposit)))
				.succeedsWithin(Duration.ofSeconds(30))
				.isInstanceOf(LockUnavailableException.class)
				.matches(new LockRetryPredicate());
		}
		assertThat(given.balance()).isZero();
	}

	@OnBothDatabases
	void staleTokenIsRefused(String platform) {
		Fixture given = fixture(platform);
		given.jdbc().update("UPDATE lock_fence SET token = token * 2");
		assertThat(catchThrowable(given.engine()::deposit)).isInstanceOf(StaleFencingTokenException.class)
			.matches(new LockRetryPredicate());
		assertThat(given.balance()).isZero();
	}

	/** Return an empty account whose lock has been used before. */
	private Fixture fixture(String platform) {
		Fixture fixture = this.fixtures.computeIfAbsent(platform, (absent) -> {
			DriverManagerDataSource database = SqlServers.freshDatabase(platform, "fence");
			new JdbcTemplate(database).batchUpdate("CREATE TABLE account (balance INT)",
					"INSERT INTO account VALUES (0)");
			MemoryLockBackend store = new MemoryLockBackend();
			return new Fixture(database, store, start(database, store));
		});
		fixture.jdbc().update("DELETE FROM lock_fence");
		fixture.engine().deposit();
		fixture.jdbc().update("UPDATE account SET balance = 0");
		return fixture;
	}

	/** Its transactions run at REPEATABLE READ. No claim precedes them. */
	interface Engine extends AutoCloseable {

		/** Acquire the lock, and add 1 in a transaction. May be called on any thread. */
		void deposit();

		/** In one transaction: read, run something else, acquire the lock, and add 1. */
		default void depositAfterRead(Runnable meanwhile) {
			depositAfterRead(meanwhile, null);
		}

		/**
		 * Unless {@code beforeRetry} is null, retry a failed deposit inside the
		 * transaction.
		 */
		void depositAfterRead(Runnable meanwhile, Runnable beforeRetry);

		@Override
		void close();

	}

	private record Fixture(DriverManagerDataSource database, MemoryLockBackend store, Engine engine) {

		JdbcTemplate jdbc() {
			return new JdbcTemplate(this.database);
		}

		int balance() {
			return jdbc().queryForObject("SELECT balance FROM account", Integer.class);
		}

		/** Return the open transaction of an older holder. */
		Connection holdClaim() throws SQLException {
			Connection older = this.database.getConnection();
			older.setAutoCommit(false);
			new JdbcTemplate(new SingleConnectionDataSource(older, true))
				.update("UPDATE lock_fence SET owner = 'older'");
			return older;
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mysql" })
	@UsesServer({ "postgresql", "mysql" })
	@interface OnBothDatabases {

	}

}
