package org.lockspring.upgrade;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** Instances of the release and of the current library take turns at the cleanup. */
abstract class RollingCleanupContract {

	@Test
	@UsesServer("postgresql")
	void onlyOneInstanceCleansALargeTableOnPostgres() throws IOException {
		assertTurnsAreRead(LedgerDatabase.postgres());
	}

	@Test
	@UsesServer("mysql")
	void onlyOneInstanceCleansALargeTableOnMySql() throws IOException {
		assertTurnsAreRead(LedgerDatabase.mySql());
	}

	private static void assertTurnsAreRead(LedgerDatabase database) throws IOException {
		List<String> properties = database.install("lock.efficiency.backend=jdbc", "lock.correctness.backend=jdbc",
				"lock.jdbc.timeout=30s");
		try (Ledger old = new Ledger(Release.jar(), properties);
				Ledger current = new Ledger(Release.CURRENT, properties)) {
			old.transfer();
			current.transfer();
			assertTurnIsRead(database, "lock_fence", "resource", old, current);
			assertTurnIsRead(database, "lock_entry", "name", current, old);
		}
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
		List.of(first, second).forEach((each) -> each.clean(table));
		jdbc.update(IntStream.range(0, 13_000)
			.mapToObj((i) -> "('%s%d}', %s)".formatted(prefix, i, kept))
			.collect(Collectors.joining(", ", "INSERT INTO " + table + " VALUES ", "")));
		jdbc.update(old);
		Instant hour = Instant.now().truncatedTo(ChronoUnit.HOURS);
		first.clean(table);
		assertThat(find.apply("%#cleanup-%")).isNotEmpty();
		assertThat(find.apply("%{old}")).isEmpty();

		jdbc.update(old);
		second.clean(table);

		// The next hour begins another turn
		if (Instant.now().truncatedTo(ChronoUnit.HOURS).equals(hour)) {
			assertThat(find.apply("%{old}")).as("what the second instance has left").hasSize(1);
		}
	}

}
