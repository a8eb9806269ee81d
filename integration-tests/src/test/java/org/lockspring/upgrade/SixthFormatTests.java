package org.lockspring.upgrade;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A rolling upgrade in which each instance reads what the other one stores since the
 * sixth release: the marks of transactions, labels in narrow owners, and since the
 * seventh the turns of the cleanup. {@link RollingUpgradeTests} has the default settings,
 * which produce none of them.
 */
@Tag("slow")
@Tag("releases")
class SixthFormatTests {

	static final List<Release> RELEASES = Release.since(6);

	@ParameterizedTest
	@FieldSource("RELEASES")
	@UsesServer("postgresql")
	void postgres(Release release) throws IOException {
		upgrade(release, LedgerDatabase.postgres(), "ALTER TABLE lock_entry ALTER owner TYPE VARCHAR(64)");
	}

	@ParameterizedTest
	@FieldSource("RELEASES")
	@UsesServer("mysql")
	void mySql(Release release) throws IOException {
		upgrade(release, LedgerDatabase.mySql(),
				"ALTER TABLE lock_entry MODIFY owner VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL");
	}

	private static void upgrade(Release release, LedgerDatabase database, String narrowOwner) throws IOException {
		List<String> properties = database.install(release, "lock.efficiency.backend=jdbc",
				"lock.correctness.backend=jdbc", "lock.jdbc.timeout=30s",
				"lock.fencing.jdbc.terminate-stale-transactions=true");
		database.jdbc().execute(narrowOwner);
		try (Ledger old = new Ledger(release, release.jar(), properties)) {
			old.transfer();
			try (Ledger current = new Ledger(release, Release.CURRENT, properties)) {
				current.transfer();
				for (Propagation inner : List.of(Propagation.REQUIRED, Propagation.REQUIRES_NEW)) {
					assertTakeover(database, old, current, inner);
					assertTakeover(database, current, old, inner);
				}
				assertLabelIsRead(old, current, "from-old");
				assertLabelIsRead(current, old, "from-current");
				if (release.number() >= 7) {
					assertTurnIsRead(database, "lock_fence", "resource", old, current);
					assertTurnIsRead(database, "lock_entry", "name", current, old);
				}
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

	private static void assertTurnIsRead(LedgerDatabase database, String table, String key, Ledger first,
			Ledger second) {
		JdbcTemplate jdbc = database.jdbc();
		Function<String, List<String>> find = (pattern) -> jdbc
			.queryForList("SELECT %s FROM %s WHERE %s LIKE ?".formatted(key, table, key), String.class, pattern);
		String prefix = find.apply("%{alice}").get(0).replace("alice}", "");
		boolean fence = table.equals("lock_fence");
		String kept = fence ? "1, 'kept', 'jdbc', CURRENT_TIMESTAMP" : "'kept', 4000000000000000, 0";
		String old = "INSERT INTO %s VALUES ('%sold}', %s)".formatted(table, prefix,
				fence ? "1, 'old', 'jdbc', TIMESTAMP '2020-01-01 00:00:00'" : "'old', 1, 0");
		List.of(first, second).forEach((each) -> each.get("/cleanup?table={t}", table));
		jdbc.update(IntStream.range(0, 13_000)
			.mapToObj((i) -> "('%s%d}', %s)".formatted(prefix, i, kept))
			.collect(Collectors.joining(", ", "INSERT INTO " + table + " VALUES ", "")));
		jdbc.update(old);
		Instant hour = Instant.now().truncatedTo(ChronoUnit.HOURS);
		first.get("/cleanup?table={t}", table);
		assertThat(find.apply("%#cleanup-%")).isNotEmpty();
		assertThat(find.apply("%{old}")).isEmpty();

		jdbc.update(old);
		second.get("/cleanup?table={t}", table);

		// The next hour begins another turn
		if (Instant.now().truncatedTo(ChronoUnit.HOURS).equals(hour)) {
			assertThat(find.apply("%{old}")).as("what the second instance has left").hasSize(1);
		}
	}

	private static void assertLabelIsRead(Ledger first, Ledger second, String order) {
		Map<String, String> member = Map.of("Login", "gateway", "X-Member", "1");
		assertThat(first.submit("/submit/body", order + "/", member)).isEqualTo("accepted");
		// The escape changes the request's digest, but neither its arguments nor its
		// label
		assertThat(second.submit("/submit/body", order + "\\/", member)).as("the same label")
			.contains("LockNotAcquiredException");
		assertThat(second.submit("/submit/body", order + "/", Map.of("Login", "gateway", "X-Member", "2")))
			.as("another label")
			.isEqualTo("accepted");
	}

}
