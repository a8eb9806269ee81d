package org.lockspring.databases;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.LockMode;
import org.lockspring.LockRun;
import org.lockspring.backend.LockAttempt;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.jdbc.internal.transaction.JdbcRunStore;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.internal.Housekeeping;
import org.lockspring.testing.LongTtl;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;

/** The tables that have a cleanup, with rows that are past their retention or not. */
enum CleanedTable {

	ENTRY("lock_entry", "name", "owner", "'old', 1, 0", "'kept', 4000000000000000, 0"),

	FENCE("lock_fence", "resource", "owner", "1, 'old', 'redis', TIMESTAMP '2020-01-01 00:00:00'",
			"1, 'kept', 'redis', CURRENT_TIMESTAMP"),

	RUN("lock_run", "name", "instance",
			"'2020-01-01T00:00:00Z', '2020-01-02T00:00:00Z', 'COMMITTED', 'old', '2020-01-01T00:00:00Z', 1",
			"'forever', NULL, 'COMMITTED', 'kept', '2020-01-01T00:00:00Z', 1");

	static final Duration RETENTION = Duration.ofDays(7);

	static final String USED = "shop:{used}";

	final String table;

	final String key;

	/** The column that says whether a row is old or kept. */
	final String label;

	private final String old;

	private final String kept;

	CleanedTable(String table, String key, String label, String old, String kept) {
		this.table = table;
		this.key = key;
		this.label = label;
		this.old = old;
		this.kept = kept;
	}

	String row(String name, boolean old) {
		return "('%s', %s)".formatted(name, old ? this.old : this.kept);
	}

	void insert(JdbcTemplate jdbc, Stream<String> rows) {
		List<String> all = rows.toList();
		for (int i = 0; i < all.size(); i += 1000) {
			jdbc.update(all.stream()
				.skip(i)
				.limit(1000)
				.collect(Collectors.joining(", ", "INSERT INTO " + this.table + " VALUES ", "")));
		}
	}

	List<String> names(JdbcTemplate jdbc, String label) {
		return jdbc.queryForList("SELECT %s FROM %s WHERE %s = ?".formatted(this.key, this.table, this.label),
				String.class, label);
	}

	/** Return the cleanup of a new process that has used the namespace {@code shop}. */
	Housekeeping cleanup(DataSource database, LockTables tables, Duration timeout) {
		return cleanupOf(switch (this) {
			case ENTRY -> {
				JdbcLockBackend backend = new JdbcLockBackend(database, tables, (same) -> same, RETENTION, timeout);
				backend.acquire(new LockAttempt(USED, "me", LockMode.EFFICIENCY, Duration.ofMillis(1), "'used'"));
				yield backend;
			}
			case FENCE -> {
				JdbcFencingGuard guard = new JdbcFencingGuard(database, tables, "redis", timeout, RETENTION);
				guard.claim(USED, new FencingToken(1));
				yield guard;
			}
			case RUN -> {
				JdbcRunStore store = new JdbcRunStore(database, tables, new DefaultListableBeanFactory(), timeout,
						RETENTION, new Reporter());
				store.add(new LockRun(USED, "forever", null, LockRun.Outcome.COMMITTED, "me", Instant.EPOCH,
						Duration.ZERO));
				yield store;
			}
		});
	}

	/** Check the statements of all cleanups on a few rows. */
	static void assertCleanups(DataSource database, JdbcTemplate observer) {
		for (CleanedTable table : values()) {
			table.insert(observer,
					Stream.of(table.row("shop:{a}", true), table.row("shop:{b}", false), table.row("shop:{é}", true)));
			table.cleanup(database, LockTables.DEFAULT, LongTtl.VALUE).clean();
			assertThat(table.names(observer, "old")).as(table.table).isEmpty();
			assertThat(observer.update("DELETE FROM %s WHERE %s LIKE 'shop:%%'".formatted(table.table, table.key)))
				.as("the kept row and the used one")
				.isEqualTo(2);
		}
	}

	/** Closing ends the schedule, whose random pass would disturb those of a test. */
	static Housekeeping cleanupOf(Object store) {
		Housekeeping cleanup = (Housekeeping) ReflectionTestUtils.getField(store, "housekeeping");
		cleanup.close();
		return cleanup;
	}

}
