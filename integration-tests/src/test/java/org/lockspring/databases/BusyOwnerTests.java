package org.lockspring.databases;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.alibaba.druid.pool.DruidDataSource;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.jpa.HibernateHints;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Further transactions commit under a lease while the first one uses its connection, and
 * leave that connection alone.
 */
@Tag("slow")
class BusyOwnerTests {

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
	@UsesServer("mariadb")
	class MariaDbWithMySqlDriver extends Contract {

		MariaDbWithMySqlDriver() {
			super(Engine.MARIADB);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return (DriverManagerDataSource) MariaDbServer.mysqlDriverDataSource();
		}

	}

	@ExtendWith(OutputCaptureExtension.class)
	abstract static class Contract extends DatabaseFixture {

		private static final int ROWS = 20_000;

		private static final int CHUNK = 4000;

		/** Larger than the buffers of a socket, so that the server is still sending. */
		private static final String STREAM = "SELECT id, REPEAT('x', 500) FROM source ORDER BY id";

		private final Map<List<Boolean>, Instance> instances = new HashMap<>();

		Contract(Engine engine) {
			super(engine);
		}

		static Stream<Setup> setups() {
			return IntStream.range(0, 8).mapToObj((bits) -> new Setup(bits >= 4, bits % 4 >= 2, bits % 2 == 1));
		}

		@BeforeAll
		void createTables() {
			this.observer.execute("CREATE TABLE booking (id INT NOT NULL)");
			this.observer.execute("CREATE TABLE source (id INT PRIMARY KEY)");
			this.observer.execute(IntStream.rangeClosed(1, ROWS)
				.mapToObj((id) -> "(" + id + ")")
				.collect(Collectors.joining(", ", "INSERT INTO source VALUES ", "")));
		}

		@AfterEach
		void deleteBookings() throws InterruptedException {
			this.callers.finish();
			this.observer.update("DELETE FROM booking");
		}

		@ParameterizedTest
		@MethodSource("setups")
		void tasksBookEachChunkOfAStreamOnce(Setup setup, CapturedOutput output) {
			Instance instance = instance(setup);
			int before = output.length();
			own(instance, setup.inside(), () -> {
				List<Caller> tasks = new ArrayList<>();
				stream(instance, (id) -> tasks.add(task(instance, () -> book(instance, id))));
				tasks.forEach(Caller::assertSucceeds);
			});
			assertEachChunkIsBooked();
			assertThat(output.toString().substring(before)).as("the driver's log").doesNotContain("ErrorPacket");
		}

		@ParameterizedTest
		@MethodSource("setups")
		void innerTransactionsBookEachChunkOfAStreamOnce(Setup setup) {
			Instance instance = instance(setup);
			own(instance, setup.inside(),
					() -> stream(instance, (id) -> instance.methods().inNewTransaction(() -> book(instance, id))));
			assertEachChunkIsBooked();
		}

		@Test
		void soTheyDoWithJpa() {
			Instance instance = closeAtTheEnd(new Instance(Instance.pool(this.database, 4), "jdbc",
					JpaAccounts.PROPERTY, "lock.fencing.jdbc.terminate-stale-transactions=true"));
			own(instance, false, () -> {
				try (Stream<?> rows = SharedEntityManagerCreator
					.createSharedEntityManager(instance.get(EntityManagerFactory.class))
					.createNativeQuery("SELECT id FROM source ORDER BY id")
					.setHint(HibernateHints.HINT_FETCH_SIZE, fetchSize())
					.getResultStream()) {
					rows.filter((id) -> (Integer) id % CHUNK == 0)
						.forEach((id) -> instance.methods().inNewTransaction(() -> JpaAccounts.add(instance, 1, 1)));
				}
			});
			assertThat(instance.balance(1)).isEqualTo(ROWS / CHUNK);
		}

		@ParameterizedTest
		@MethodSource("setups")
		void tasksCommitDuringALongStatement(Setup setup) throws SQLException {
			Instance instance = instance(setup);
			try (Connection rival = this.database.getConnection()) {
				rival.setAutoCommit(false);
				on(rival).update("UPDATE account SET balance = 10 WHERE id = 1");
				own(instance, setup.inside(), () -> {
					Caller tasks = this.callers.start(new LeaseTaskDecorator().decorate(() -> {
						try {
							String count = this.engine.countWaitingSessions().replace("lock_entry", "INTO account");
							Callers.soon().until(() -> this.observer.queryForObject(count, Integer.class) > 0);
							IntStream.rangeClosed(1, ROWS / CHUNK)
								.forEach((chunk) -> instance.inTransaction(() -> book(instance, chunk * CHUNK)));
						}
						finally {
							on(rival).execute("COMMIT");
						}
					}));
					deposit(instance);
					tasks.assertSucceeds();
				});
			}
			assertEachChunkIsBooked();
			assertThat(instance.balance(1)).isEqualTo(11);
		}

		@ParameterizedTest
		@MethodSource("setups")
		void savepointsSkipDuplicatesBesideTasks(Setup setup) {
			Instance instance = instance(setup);
			TransactionTemplate savepoint = new TransactionTemplate(instance.get(PlatformTransactionManager.class));
			savepoint.setPropagationBehavior(TransactionTemplate.PROPAGATION_NESTED);
			own(instance, setup.inside(), () -> {
				for (int id = CHUNK; id <= ROWS; id += CHUNK) {
					int last = id;
					savepoint.executeWithoutResult((status) -> {
						assertThatExceptionOfType(DuplicateKeyException.class)
							.isThrownBy(() -> instance.jdbc().update("INSERT INTO source VALUES (?)", last));
						// Until the rollback, PostgreSQL accepts no statement here
						task(instance, () -> book(instance, last)).assertSucceeds();
						status.setRollbackOnly();
					});
				}
				deposit(instance);
			});
			assertEachChunkIsBooked();
			assertThat(instance.balance(1)).isOne();
		}

		private Instance instance(Setup setup) {
			return this.instances.computeIfAbsent(List.of(setup.druid(), setup.takeovers()), (absent) -> {
				String takeovers = "lock.fencing.jdbc.terminate-stale-transactions=" + setup.takeovers();
				return closeAtTheEnd(setup.druid() ? new Instance(DruidDataSource.class, druid(), "jdbc", takeovers)
						: new Instance(Instance.pool(this.database, 8), "jdbc", takeovers));
			});
		}

		private DruidDataSource druid() {
			DruidDataSource druid = new DruidDataSource();
			druid.setUrl(this.database.getUrl());
			druid.setUsername(this.database.getUsername());
			druid.setPassword(this.database.getPassword());
			return druid;
		}

		/** Run the first transaction of a lease, in which nothing may claim again. */
		private void own(Instance instance, boolean inside, Runnable work) {
			Runnable call = () -> instance.methods().now(newKey(), () -> {
				long before = claims(instance);
				work.run();
				assertThat(claims(instance)).as("claims on the owner's connection").isEqualTo(before);
			});
			this.callers.complete(inside ? () -> instance.inTransaction(call) : call);
		}

		/** Return a counter of the server that each claim of this connection raises. */
		private long claims(Instance instance) {
			return (this.engine == Engine.POSTGRESQL)
					? instance.jdbc()
						.queryForObject("SELECT pg_stat_get_xact_tuples_updated('lock_fence'::regclass)", Long.class)
					: sum(instance.jdbc(), "SHOW SESSION STATUS LIKE 'Com_update'");
		}

		private Caller task(Instance instance, Runnable work) {
			return this.callers.start(new LeaseTaskDecorator().decorate(() -> instance.inTransaction(work)));
		}

		private void stream(Instance instance, IntConsumer endOfChunk) {
			instance.jdbc().query((connection) -> {
				PreparedStatement statement = connection.prepareStatement(STREAM);
				statement.setFetchSize(fetchSize());
				return statement;
			}, (RowCallbackHandler) (row) -> {
				if (row.getInt(1) % CHUNK == 0) {
					endOfChunk.accept(row.getInt(1));
				}
			});
		}

		private int fetchSize() {
			return this.database.getUrl().startsWith("jdbc:mysql:") ? Integer.MIN_VALUE : 500;
		}

		/** No UPDATE statement, which would count as a claim. */
		private void deposit(Instance instance) {
			instance.jdbc()
				.update("INSERT INTO account VALUES (1, 0) %s balance = account.balance + 1"
					.formatted((this.engine == Engine.POSTGRESQL) ? "ON CONFLICT (id) DO UPDATE SET"
							: "ON DUPLICATE KEY UPDATE"));
		}

		private static void book(Instance instance, int id) {
			instance.jdbc().update("INSERT INTO booking VALUES (?)", id);
		}

		private void assertEachChunkIsBooked() {
			assertThat(this.observer.queryForList("SELECT id FROM booking ORDER BY id", Integer.class))
				.isEqualTo(IntStream.rangeClosed(1, ROWS / CHUNK).mapToObj((chunk) -> chunk * CHUNK).toList());
		}

	}

	record Setup(boolean druid, boolean takeovers, boolean inside) {
	}

}
