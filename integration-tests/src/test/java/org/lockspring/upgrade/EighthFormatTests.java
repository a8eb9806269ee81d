package org.lockspring.upgrade;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A rolling upgrade beside the rows of witnesses, in which at most one instance has
 * takeovers. In {@link SixthFormatTests}, both have.
 */
@Tag("slow")
@Tag("releases")
class EighthFormatTests {

	private static final Release RELEASE = Release.since(8).get(0);

	@ParameterizedTest
	@ValueSource(strings = { "old", "current", "neither" })
	@UsesServer("mysql")
	void mySql(String withTakeovers) throws IOException {
		upgrade(LedgerDatabase.mySql(), withTakeovers);
	}

	private static void upgrade(LedgerDatabase database, String withTakeovers) throws IOException {
		List<String> properties = database.install(RELEASE, "lock.efficiency.backend=jdbc",
				"lock.correctness.backend=jdbc", "lock.jdbc.timeout=30s", "lock.fencing.claim-timeout=1m");
		try (Ledger old = new Ledger(RELEASE, RELEASE.jar(), with(properties, withTakeovers.equals("old")));
				Ledger current = new Ledger(RELEASE, Release.CURRENT,
						with(properties, withTakeovers.equals("current")))) {
			old.transfer();
			current.transfer();
			assertSuccessorWaits(database, old, current);
			assertSuccessorWaits(database, current, old);
			assertThat(database.jdbc().queryForList("SELECT 1 FROM lock_fence WHERE resource LIKE '#witness:%'"))
				.isNotEmpty();
		}
	}

	private static List<String> with(List<String> properties, boolean takeovers) {
		return Stream
			.concat(properties.stream(), Stream.of("lock.fencing.jdbc.terminate-stale-transactions=" + takeovers))
			.toList();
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
