package org.lockspring.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * An instance of the release or of the current library stalls in a transaction, and the
 * other one takes its lock. Each must read the marks and witnesses of the other.
 */
abstract class RollingTakeoverContract {

	@Test
	@UsesServer("postgresql")
	void successorEndsTheStalledTransactionOnPostgres() throws IOException {
		assertTakeovers(LedgerDatabase.postgres(), "ALTER TABLE lock_entry ALTER owner TYPE VARCHAR(64)");
	}

	@Test
	@UsesServer("mysql")
	void successorEndsTheStalledTransactionOnMySql() throws IOException {
		assertTakeovers(LedgerDatabase.mySql(),
				"ALTER TABLE lock_entry MODIFY owner VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL");
	}

	@ParameterizedTest
	@ValueSource(strings = { "old", "current", "neither" })
	@UsesServer("mysql")
	void successorWaitsUnlessBothHaveTakeovers(String withTakeovers) throws IOException {
		LedgerDatabase database = LedgerDatabase.mySql();
		List<String> properties = database.install("lock.fencing.claim-timeout=1m");
		try (Ledger old = start(Release.jar(), properties, withTakeovers.equals("old"));
				Ledger current = start(Release.CURRENT, properties, withTakeovers.equals("current"))) {
			old.transfer();
			current.transfer();
			assertSuccessorWaits(database, old, current);
			assertSuccessorWaits(database, current, old);
			assertThat(database.jdbc().queryForList("SELECT 1 FROM lock_fence WHERE resource LIKE '#witness:%'"))
				.isNotEmpty();
		}
	}

	private static Ledger start(Path library, List<String> properties, boolean takeovers) {
		List<String> all = new ArrayList<>(properties);
		all.addAll(List.of("lock.efficiency.backend=jdbc", "lock.correctness.backend=jdbc", "lock.jdbc.timeout=30s"));
		// The two have opposite defaults
		if (takeovers != library.equals(Release.CURRENT)) {
			all.add("lock.fencing.jdbc.terminate-stale-transactions=" + takeovers);
		}
		return new Ledger(library, all);
	}

	private static void assertTakeovers(LedgerDatabase database, String narrowOwner) throws IOException {
		List<String> properties = database.install();
		database.jdbc().execute(narrowOwner);
		try (Ledger old = start(Release.jar(), properties, true);
				Ledger current = start(Release.CURRENT, properties, true)) {
			old.transfer();
			current.transfer();
			for (Propagation inner : List.of(Propagation.REQUIRED, Propagation.REQUIRES_NEW)) {
				assertTakeover(database, old, current, inner);
				assertTakeover(database, current, old, inner);
			}
		}
	}

	private static void assertTakeover(LedgerDatabase database, Ledger stalled, Ledger successor, Propagation inner) {
		int expected = database.balances().get(1) + 1;
		Future<String> deposit = new SimpleAsyncTaskExecutor().submit(() -> stalled.get("/deposit?inner={i}", inner));
		await().until(() -> stalled.get("/deposit/state"), "stalled"::equals);
		database.jdbc().update("UPDATE lock_entry SET expires_at = 0");
		successor.transfer();
		assertThat(database.balances()).as("while the holder stalls").containsExactly(-expected, expected);
		stalled.get("/deposit/resume");
		assertThat(deposit).succeedsWithin(TestJvm.PATIENCE)
			.asString()
			.containsPattern("^org.lockspring.Lock(Lost|OutcomeUnknown)Exception");
		assertThat(database.balances()).as("after it has woken").containsExactly(-expected, expected);
	}

	/** A witness is no mark, so nobody ends the holder, and its inner commit stands. */
	private static void assertSuccessorWaits(LedgerDatabase database, Ledger stalled, Ledger successor) {
		JdbcTemplate jdbc = database.jdbc();
		List<Integer> before = database.balances();
		SimpleAsyncTaskExecutor threads = new SimpleAsyncTaskExecutor();
		Future<String> deposit = threads.submit(() -> stalled.get("/deposit?inner=REQUIRES_NEW"));
		await().until(() -> stalled.get("/deposit/state"), "stalled"::equals);
		jdbc.update("UPDATE lock_entry SET expires_at = 0");
		Future<Long> transfer = threads.submit(successor::transfer);
		// A takeover would have happened after one second
		await().during(Duration.ofSeconds(2))
			.atMost(TestJvm.PATIENCE)
			.until(() -> !transfer.isDone()
					&& jdbc.queryForObject("SELECT MAX(expires_at) FROM lock_entry", Long.class) > 0);
		stalled.get("/deposit/resume");
		assertThat(deposit).succeedsWithin(TestJvm.PATIENCE);
		assertThat(transfer).succeedsWithin(TestJvm.PATIENCE);
		assertThat(database.balances()).containsExactly(before.get(0) + 99, before.get(1) + 101);
	}

}
