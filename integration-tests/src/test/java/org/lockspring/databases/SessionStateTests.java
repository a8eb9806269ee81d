package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.PgBouncer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The library leaves the application's database sessions as it has found them. */
@Tag("slow")
class SessionStateTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	@Nested
	@UsesServer({ "postgresql", "pgbouncer" })
	class BehindPgBouncer extends DatabaseFixture {

		BehindPgBouncer() {
			super(Engine.POSTGRESQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			PGSimpleDataSource direct = PostgresServer.freshDatabase();
			new JdbcTemplate(direct).execute("ALTER DATABASE %s SET default_transaction_isolation = 'serializable'"
				.formatted(direct.getDatabaseName()));
			return PgBouncer.inFrontOf(direct.getDatabaseName());
		}

		@ParameterizedTest
		@ValueSource(strings = { "jdbc", "transaction" })
		void serverConnectionsKeepTheirSettings(String backend) throws SQLException {
			// No earlier test has used the server connections of a new database
			DriverManagerDataSource fresh = createDatabase();
			Map<String, String> before = sessions(this.engine, fresh, 1).get(0);
			assertThat(before).containsEntry("transaction_isolation", "serializable");
			try (Instance instance = new Instance(Instance.pool(fresh, 4), backend)) {
				instance.methods().now(newKey(), Methods.NOTHING);
				instance.methods().once(newKey(), Methods.NOTHING);
			}
			sessions(this.engine, fresh, PgBouncer.POOL_SIZE).forEach((after) -> assertUnchanged(before, after));
		}

		/** The statements of the locks are serializable too, and can fail for that. */
		@ParameterizedTest
		@ValueSource(strings = { "jdbc", "transaction" })
		void twoInstancesLoseNoUpdate(String backend) {
			String key = newKey();
			Instance first = start(backend);
			Instance second = start(backend);
			List<Caller> threads = Stream.of(first, second, first, second).map((instance) -> this.callers.start(() -> {
				for (int i = 0; i < 10; i++) {
					instance.methods().waiting(key, () -> instance.increment(1));
				}
			})).toList();
			threads.forEach(Caller::assertSucceeds);
			assertThat(first.balance(1)).isEqualTo(40);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final int POOL_SIZE = 3;

		private Instance rival;

		private Map<String, String> before;

		Contract(Engine engine) {
			super(engine);
		}

		/** Values that differ from the defaults, which a careless reset would restore. */
		private String initSql() {
			return this.engine.setLockTimeout(47) + ((this.engine == Engine.POSTGRESQL) ? "" : ", last_insert_id = 42");
		}

		@BeforeAll
		void readUntouchedSession() throws SQLException {
			this.rival = start("transaction");
			try (HikariDataSource pool = Instance.pool(this.database, 1)) {
				pool.setConnectionInitSql(initSql());
				this.before = sessions(this.engine, pool, 1).get(0);
			}
		}

		@Test
		void jdbcBackendLeavesNothingInASharedPool() throws SQLException {
			assertLeavesNothing(Instance.sharedPool(this.database, POOL_SIZE), "jdbc", (instance) -> {
				LockTemplate locks = instance.get(LockTemplate.class);
				LockRequest request = LockRequest.of(newKey()).withMode(LockMode.CORRECTNESS);
				instance.methods().now(request.key(), () -> assertUnchangedInside(instance));
				locks.execute(request, (lease) -> locks.findHolder(request.key()));
			});
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void transactionBackendLeavesNothing(boolean sharedPool) throws SQLException {
			HikariDataSource pool = sharedPool ? Instance.sharedPool(this.database, POOL_SIZE)
					: Instance.pool(this.database, POOL_SIZE);
			assertLeavesNothing(pool, "transaction", (instance) -> {
				Methods methods = instance.methods();
				String key = newKey();
				methods.now(key, () -> assertUnchangedInside(instance));
				Holder holder = this.callers.hold((pause) -> this.rival.methods().now(key, pause));
				methods.skipIfBusy(key, Methods.NOTHING);
				instance.inTransaction(() -> {
					methods.skipIfBusy(key, Methods.NOTHING);
					assertUnchangedInside(instance);
					methods.now(newKey(), () -> assertUnchangedInside(instance));
				});
				Caller waiter = this.callers.start(() -> methods.waiting(key, () -> assertUnchangedInside(instance)));
				awaitWaiting(List.of(waiter));
				holder.commit();
				waiter.assertSucceeds();
			});
		}

		@Test
		void guardLeavesNothing() throws SQLException {
			assertLeavesNothing(Instance.pool(this.database, POOL_SIZE), "jdbc", (instance) -> {
				JdbcFencingGuard guard = instance.get(JdbcFencingGuard.class);
				String resource = newKey();
				guard.claim(resource, new FencingToken(2));
				assertThatExceptionOfType(StaleFencingTokenException.class)
					.isThrownBy(() -> guard.claim(resource, new FencingToken(1)));
				instance.inTransaction(() -> {
					instance.balance(1);
					instance.methods().now(newKey(), () -> assertUnchangedInside(instance));
				});
			});
		}

		@Test
		void runOnceMethodLeavesNothing() throws SQLException {
			assertLeavesNothing(Instance.pool(this.database, POOL_SIZE), "jdbc", (instance) -> {
				String key = newKey();
				instance.methods().once(key, () -> assertUnchangedInside(instance));
				assertThatExceptionOfType(WorkAlreadyDoneException.class)
					.isThrownBy(() -> instance.methods().once(key, Methods.NOTHING));
			});
		}

		private void assertLeavesNothing(HikariDataSource pool, String backend, Consumer<Instance> use)
				throws SQLException {
			pool.setConnectionInitSql(initSql());
			try (Instance instance = new Instance(pool, backend)) {
				use.accept(instance);
				sessions(this.engine, pool, POOL_SIZE).forEach((after) -> assertUnchanged(this.before, after));
			}
		}

		private void assertUnchangedInside(Instance instance) {
			Map<String, String> inside = state(this.engine, instance.jdbc());
			// Witnesses and marks, which end with the transaction
			inside.computeIfPresent("advisory locks", (name, count) -> this.before.get(name));
			assertUnchanged(this.before, inside);
		}

	}

	/**
	 * Return the state of several sessions. All have an open transaction at once, so no
	 * pool can hand out the same session twice.
	 */
	private static List<Map<String, String>> sessions(Engine engine, DataSource dataSource, int count)
			throws SQLException {
		List<Map<String, String>> states = new ArrayList<>();
		if (count > 0) {
			try (Connection connection = dataSource.getConnection()) {
				connection.setAutoCommit(false);
				states.add(state(engine, DatabaseFixture.on(connection)));
				states.addAll(sessions(engine, dataSource, count - 1));
				connection.rollback();
			}
		}
		return states;
	}

	private static Map<String, String> state(Engine engine, JdbcTemplate session) {
		List<String> queries = switch (engine) {
			case POSTGRESQL -> List.of("SELECT name, setting FROM pg_settings",
					"SELECT 'advisory locks', COUNT(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()");
			case MYSQL -> List.of("SHOW SESSION VARIABLES", "SELECT 'LAST_INSERT_ID()', LAST_INSERT_ID()");
			case MARIADB -> List.of("SHOW SESSION VARIABLES", "SELECT 'LAST_INSERT_ID()', LAST_INSERT_ID()",
					"SELECT CONCAT('@', variable_name), variable_value FROM information_schema.user_variables");
		};
		Map<String, String> state = new TreeMap<>();
		RowCallbackHandler add = (row) -> state.put(row.getString(1), String.valueOf(row.getString(2)));
		queries.forEach((query) -> session.query(query, add));
		// The server changes these by itself
		state.keySet()
			.removeAll(Set.of("timestamp", "pseudo_thread_id", "rand_seed1", "rand_seed2", "statement_id",
					"in_transaction", "warning_count", "error_count"));
		return state;
	}

	private static void assertUnchanged(Map<String, String> before, Map<String, String> after) {
		assertThat(after.entrySet().stream().filter((entry) -> !entry.getValue().equals(before.get(entry.getKey()))))
			.as("changed session state")
			.isEmpty();
	}

}
