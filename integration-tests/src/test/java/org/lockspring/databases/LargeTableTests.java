package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.spi.ConnectionFactories;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.fencing.FencingToken;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.transaction.JdbcRunStore;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.internal.Housekeeping;
import org.lockspring.testing.CurrentPostgresServer;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the rows and statements of a cleanup. Its speed is a matter of the benchmarks.
 */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class LargeTableTests {

	@Nested
	@UsesServer("postgresql-current")
	class Postgres extends OnServer {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			DriverManagerDataSource database = closeAtTheEnd(new CurrentPostgresServer()).database();
			// Its reads would be counted too
			new JdbcTemplate(database).execute("ALTER SYSTEM SET autovacuum = off");
			new JdbcTemplate(database).execute("SELECT pg_reload_conf()");
			return database;
		}

		@Test
		void lastRunOfAKeyIsNotSearchedAmongAllRuns() {
			this.observer.execute("INSERT INTO lock_run SELECT 'shop:{' || md5(i::text) || '}', 'forever', NULL, "
					+ "(ARRAY['COMMITTED', 'FAILED'])[1 + i % 2], 'kept', "
					+ "lpad(i::text, 24, '0'), 1 FROM generate_series(1, 200000) AS i; ANALYZE lock_run");
			try (JdbcRunStore store = new JdbcRunStore(this.pool, LockTables.DEFAULT, new DefaultListableBeanFactory(),
					LongTtl.VALUE, CleanedTable.RETENTION, new Reporter())) {
				long before = pagesRead();
				// Other plans need millions of rows to go wrong
				new JdbcTemplate(this.pool).execute("SET plan_cache_mode = force_generic_plan");
				IntStream.range(0, 20).forEach((i) -> assertThat(store.latest("shop:{" + i + "}", 1)).isEmpty());
				assertThat(pagesRead() - before).isBetween(1L, 500L);
			}
		}

		private long pagesRead() {
			return count("SELECT SUM(idx_blks_read + idx_blks_hit) FROM pg_statio_user_indexes");
		}

		@Override
		long rowsRead() {
			return count("SELECT SUM(seq_tup_read + idx_tup_fetch) FROM pg_stat_user_tables");
		}

		/** A session publishes its counters when it ends. */
		private long count(String query) {
			new JdbcTemplate(this.pool).execute("SELECT 1");
			this.observer.execute("SELECT pg_stat_force_next_flush()");
			this.pool.getHikariPoolMXBean().softEvictConnections();
			Callers.soon()
				.until(() -> this.observer.queryForObject(
						"SELECT COUNT(*) = 1 FROM pg_stat_activity WHERE datname = current_database() AND backend_type = 'client backend'",
						Boolean.class));
			return this.observer.queryForObject(query, Long.class);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends OnServer {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends OnServer {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	@Nested
	class Standard extends LargeTableContract {

		Standard() {
			super(null, "standard");
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return new DriverManagerDataSource("jdbc:hsqldb:mem:" + UUID.randomUUID() + ";shutdown=true", "SA", "");
		}

	}

	@Nested
	class H2 extends LargeTableContract {

		H2() {
			super(null, "h2");
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return SqlServers.freshDatabase("h2");
		}

		@Test
		void outcomeOfARunDoesNotWaitForAPass() {
			try (Housekeeping housekeeping = new Housekeeping(Methods.NOTHING)) {
				CompletableFuture<Boolean> outcome = new CompletableFuture<>();
				((Executor) ReflectionTestUtils.getField(housekeeping, "scheduler")).execute(outcome::join);
				housekeeping.execute(() -> outcome.complete(true));
				assertThat(outcome).succeedsWithin(Duration.ofSeconds(30));
			}
		}

		@Test
		void interruptEndsAPassWithoutAWarning(CapturedOutput output) {
			fill(CleanedTable.ENTRY, 10, 1);
			Housekeeping cleanup = cleanup(CleanedTable.ENTRY);
			for (int pass = 0; pass < 3; pass++) {
				this.statements.before("GROUP BY", Thread.currentThread()::interrupt);
				cleanup.clean();
				assertThat(Thread.interrupted()).isTrue();
			}
			assertThat(CleanedTable.ENTRY.names(this.observer, "old")).hasSize(10);
			assertThat(output).doesNotContain("keeps failing");
		}

	}

	abstract static class OnServer extends LargeTableContract {

		OnServer(Engine engine) {
			super(engine, engine.name().toLowerCase(Locale.ROOT));
		}

		long rowsRead() {
			return sum(new JdbcTemplate(this.pool), "SHOW SESSION STATUS LIKE 'Handler_read_next'");
		}

		@ParameterizedTest
		@EnumSource
		void passReadsEachRowOnceAndBorrowsAConnectionForEachOfFewStatements(CleanedTable table) {
			fill(table, 2 * ROWS, 20);
			this.observer.execute(((this.engine == Engine.POSTGRESQL) ? "ANALYZE " : "ANALYZE TABLE ") + table.table);
			AtomicInteger borrowed = new AtomicInteger();
			DataSource counting = new DelegatingDataSource(this.pool) {

				@Override
				public Connection getConnection() throws SQLException {
					borrowed.incrementAndGet();
					return super.getConnection();
				}

			};
			Housekeeping cleanup = table.cleanup(counting, TABLES, LongTtl.VALUE);
			long before = rowsRead();
			assertThat(this.statements.count(cleanup::clean)).isLessThan(50).isLessThan(borrowed.get());
			assertThat(rowsRead() - before).isBetween(2L * ROWS - 100, 3L * ROWS);
			assertThat(table.names(this.observer, "old")).isEmpty();
		}

		@ParameterizedTest
		@EnumSource
		void lockedRowIsSkippedWithoutAWait(CleanedTable table) throws SQLException {
			assertSkipsLockedRow(table, cleanup(table));
		}

		@Test
		void reactiveGuardSkipsALockedRowToo() throws SQLException {
			String login = (this.engine == Engine.POSTGRESQL) ? "//postgres:postgres@" : "//root@";
			R2dbcFencingGuard guard = new R2dbcFencingGuard(
					ConnectionFactories.get(this.database.getUrl().replace("jdbc:", "r2dbc:").replace("//", login)),
					TABLES, "redis", LongTtl.VALUE, CleanedTable.RETENTION);
			guard.claim(CleanedTable.USED, new FencingToken(1));
			CleanedTable.FENCE.insert(this.observer,
					IntStream.range(0, ROWS).mapToObj((i) -> CleanedTable.FENCE.row("shop:{a" + i + "}", false)));
			assertSkipsLockedRow(CleanedTable.FENCE, CleanedTable.cleanupOf(guard));
			assertThat(CleanedTable.FENCE.names(this.observer, "-")).first().asString().startsWith("shop:#cleanup-");
		}

		@Test
		void withoutBatchesALockedRowDoesNotEndThePass() throws SQLException {
			AtomicInteger refused = new AtomicInteger();
			try (HikariDataSource proxy = Disguise.pool(this.database, (call) -> {
				if (call.getMethod().getName().equals("prepareStatement")
						&& call.getArguments()[0].toString().matches("(?s)DELETE.*SKIP LOCKED.*")) {
					throw new SQLSyntaxErrorException("refusal " + refused.incrementAndGet(), "42000");
				}
				return call.proceed();
			})) {
				proxy.setConnectionInitSql(this.engine.setLockTimeout(1));
				assertSkipsLockedRow(CleanedTable.FENCE, CleanedTable.FENCE.cleanup(proxy, TABLES, LongTtl.VALUE));
			}
			assertThat(refused).hasValue(1);
		}

		private void assertSkipsLockedRow(CleanedTable table, Housekeeping cleanup) throws SQLException {
			fill(table, 120, 1);
			try (Connection caller = this.database.getConnection()) {
				caller.setAutoCommit(false);
				for (String name : List.of(name(5), CleanedTable.USED)) {
					on(caller).queryForList(
							"SELECT 1 FROM %s WHERE %s = ? FOR UPDATE".formatted(table.table, table.key), name);
				}
				this.callers.start(cleanup::clean).assertSucceeds();
				assertThat(table.names(this.observer, "old")).containsExactly(name(5));
			}
		}

		@Test
		void missingRightToDeleteGetsOneWarning(CapturedOutput output) {
			String user = "u" + UUID.randomUUID().toString().substring(0, 8);
			this.observer.execute("CREATE USER " + user);
			this.observer.execute("GRANT SELECT, INSERT, UPDATE ON lock_entry TO " + user);
			fill(CleanedTable.ENTRY, 3, 1);
			Housekeeping cleanup = CleanedTable.ENTRY
				.cleanup(new DriverManagerDataSource(this.database.getUrl(), user, ""), TABLES, LongTtl.VALUE);
			cleanup.clean();
			assertThat(output).doesNotContain("keeps failing");
			IntStream.range(0, 3).forEach((i) -> cleanup.clean());
			assertThat(output.getAll().lines().filter((line) -> line.contains("keeps failing"))).singleElement()
				.asString()
				.contains("WARN", "lock_entry", "denied", "Grant SELECT, INSERT, UPDATE and DELETE");
			this.observer.execute("GRANT DELETE ON lock_entry TO " + user);
			cleanup.clean();
			assertThat(CleanedTable.ENTRY.names(this.observer, "old")).isEmpty();
		}

	}

}
