package org.lockspring.databases;

import java.sql.Connection;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Correct SQL that cannot share a transaction with a claim, and each way out. */
@Tag("slow")
class UnfenceableSqlTests {

	private static final String WRITE = "UPDATE account SET balance = 1 WHERE id = 1";

	private static final String SERIALIZABLE = "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; ";

	abstract static class Contract extends DatabaseFixture {

		Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void start() {
			this.instance = closeAtTheEnd(new Instance(pool(), "memory"));
		}

		private HikariDataSource pool() {
			HikariDataSource pool = Instance.pool(this.database, 1);
			pool.setJdbcUrl(pool.getJdbcUrl() + ((this.engine == Engine.POSTGRESQL) ? "" : "?allowMultiQueries=true"));
			return pool;
		}

		@Test
		void procedureThatSetsItsIsolationLevel() {
			boolean postgres = this.engine == Engine.POSTGRESQL;
			createProcedure("strict_pay", (postgres ? "" : SERIALIZABLE) + WRITE);
			assertRefused(List.of((postgres ? SERIALIZABLE : "") + "CALL strict_pay()"), "SET TRANSACTION",
					"@Transactional(isolation");

			createProcedure("pay", WRITE);
			TransactionTemplate strict = new TransactionTemplate(this.instance.get(PlatformTransactionManager.class));
			strict.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
			assertWrites(() -> strict.executeWithoutResult((status) -> this.instance.jdbc().execute("CALL pay()")));
		}

		@Test
		void textWithItsOwnTransaction() {
			assertRefused(List.of("begin; " + WRITE + "; commit"), "also begins or ends a transaction",
					"Remove BEGIN and COMMIT");
			assertWrites(() -> this.instance.inTransaction(() -> this.instance.jdbc().execute(WRITE + "; " + WRITE)));
		}

		@Test
		void writeInAnotherSchema() {
			boolean postgres = this.engine == Engine.POSTGRESQL;
			String home = this.observer.queryForObject(postgres ? "SELECT current_schema()" : "SELECT DATABASE()",
					String.class);
			String change = postgres ? "SET search_path = " : "USE ";
			this.observer.execute("CREATE SCHEMA other_" + home);
			List<String> program = List.of(change + "other_" + home, WRITE.replace("account", home + ".account"));
			assertRefused(program, "is missing in", "USE, SET search_path", "Set lock.tables.schema");

			try (Instance named = new Instance(pool(), "memory", "lock.tables.schema=" + home)) {
				named.fenced(newKey(), () -> run(named, program));
				assertThat(named.balance(1)).isEqualTo(1);
				String key = newKey();
				assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> named.fenced(key, () -> {
					overtake(named, key);
					run(named, program);
				}));
			}
		}

		void createProcedure(String name, String body) {
			String block = "BEGIN " + body + "; END";
			this.observer.execute("CREATE PROCEDURE " + name + "() "
					+ ((this.engine == Engine.POSTGRESQL) ? "LANGUAGE plpgsql AS $$ " + block + " $$" : block));
		}

		void assertRefused(List<String> program, String... message) {
			run(this.instance, program);
			assertThat(this.instance.balance(1)).as("without a lock").isEqualTo(1);
			this.observer.update("UPDATE account SET balance = 0");

			LockRequest request = LockRequest.of(newKey()).withMode(LockMode.CORRECTNESS).withName("payments");
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> this.instance.get(LockTemplate.class)
					.executeWithoutResult(request, (lease) -> run(this.instance, program)))
				.withMessageContaining("payments")
				.withMessageContainingAll(message);
			assertThat(this.instance.balance(1)).isZero();
		}

		void assertWrites(Runnable work) {
			this.instance.fenced(newKey(), work);
			assertThat(this.instance.balance(1)).isEqualTo(1);
		}

		/** Run statements on one connection, which no later test gets. */
		private static void run(Instance instance, List<String> program) {
			try {
				instance.jdbc().execute((Connection connection) -> {
					program.forEach(on(connection)::execute);
					return true;
				});
			}
			finally {
				instance.dataSource().getHikariPoolMXBean().softEvictConnections();
			}
		}

	}

	abstract static class InnoDbContract extends Contract {

		InnoDbContract(Engine engine) {
			super(engine);
		}

		@Test
		void writeAfterLockTables() {
			assertRefused(List.of("LOCK TABLES account WRITE", WRITE), "after LOCK TABLES", "FOR UPDATE");
			assertWrites(() -> this.instance.inTransaction(() -> {
				this.instance.jdbc().queryForList("SELECT * FROM account FOR UPDATE");
				this.instance.jdbc().update(WRITE);
			}));
		}

		@Test
		void writeAfterSqlHasSetAutoCommit() {
			assertRefused(List.of("SET autocommit = 0", WRITE, "COMMIT"), "SQL has set auto-commit", "@Transactional");
			assertWrites(() -> this.instance.inTransaction(() -> this.instance.jdbc().update(WRITE)));
		}

	}

	@Nested
	@UsesServer("postgresql")
	class PostgreSql extends Contract {

		PostgreSql() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void procedureThatCommits() {
			createProcedure("pay_and_commit", WRITE + "; COMMIT");
			assertRefused(List.of("CALL pay_and_commit()"), "Take COMMIT and ROLLBACK out");
			createProcedure("only_pay", WRITE);
			assertWrites(() -> this.instance.jdbc().execute("CALL only_pay()"));
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySqlWithGtids extends InnoDbContract {

		MySqlWithGtids() {
			super(Engine.MYSQL);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return closeAtTheEnd(MySqlServer.start("--log-bin=binlog", "--sync-binlog=0", "--gtid-mode=ON",
					"--enforce-gtid-consistency=ON"))
				.freshDatabase();
		}

		@Test
		void tableWithoutTransactions() {
			this.observer.execute("ALTER TABLE account ENGINE = MyISAM");
			try {
				assertRefused(List.of(WRITE), "GTIDs", "ENGINE = InnoDB");
			}
			finally {
				this.observer.execute("ALTER TABLE account ENGINE = InnoDB");
			}
			assertWrites(() -> this.instance.jdbc().update(WRITE));
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDbContract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

}
