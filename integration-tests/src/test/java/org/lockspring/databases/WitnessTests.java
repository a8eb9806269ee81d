package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.leader.LeaderElection;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The requirements of witnesses, their rows, and the limits that remain. */
@Tag("slow")
class WitnessTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void userWithoutAdvisoryLocksCommitsInnerTransactions() {
			start("memory");
			String user = "restricted" + System.nanoTime();
			String functions = "FUNCTION pg_try_advisory_xact_lock(bigint), pg_try_advisory_xact_lock_shared(bigint)";
			this.observer.execute("CREATE USER " + user);
			this.observer.execute("GRANT ALL ON ALL TABLES IN SCHEMA public TO " + user);
			this.observer.execute("REVOKE EXECUTE ON " + functions + " FROM PUBLIC");
			try (Instance instance = new Instance(
					Instance.pool(new DriverManagerDataSource(this.database.getUrl(), user, ""), 4), "memory")) {
				audit(instance, newKey());
				assertThat(instance.balance(1)).isOne();
			}
			finally {
				this.observer.execute("GRANT EXECUTE ON " + functions + " TO PUBLIC");
			}
		}

		/** A row of docs/limits.md, and its remedy. */
		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void laterOfTwoOverlappingLeaderJobsFailsOnlyWithASnapshot(boolean snapshot) {
			Instance instance = withIsolation(snapshot);
			LeaderElection election = new LeaderElection(StaleTransactionContract.request(newKey()),
					instance.get(LockTemplate.class), (event) -> {
					});
			election.start();
			closeAtTheEnd((AutoCloseable) election::stop);
			Callers.soon().until(election::isLeader);
			List<Holder> jobs = Stream.of(1, 2)
				.map((account) -> this.callers.hold((pause) -> election.execute((lease) -> {
					instance.inTransaction(() -> {
						instance.increment(account);
						pause.run();
					});
					return true;
				})))
				.toList();
			jobs.get(0).commit();
			jobs.get(1).succeeds().complete(true);
			assertOutcome(jobs.get(1).caller(), snapshot);
			assertThat(instance.balance(2)).isEqualTo(snapshot ? 0 : 1);
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void taskWithTwoKeysAndAnAuditFailsOnlyWithASnapshot(boolean snapshot) {
			Instance instance = withIsolation(snapshot);
			LockTemplate locks = instance.get(LockTemplate.class);
			String first = newKey();
			LockRequest second = StaleTransactionContract.request(newKey());
			Runnable task = () -> locks.execute(second, (lease) -> {
				instance.inTransaction(() -> {
					instance.increment(2);
					instance.methods().inNewTransaction(() -> instance.add(3, 1));
				});
				return null;
			});
			instance.methods()
				.now(first, () -> assertOutcome(this.callers.start(new LeaseTaskDecorator().decorate(task)), snapshot));
			assertThat(instance.balance(2)).isEqualTo(snapshot ? 0 : 1);
		}

		private Instance withIsolation(boolean snapshot) {
			HikariDataSource pool = Instance.pool(this.database, 4);
			pool.setTransactionIsolation(snapshot ? "TRANSACTION_REPEATABLE_READ" : "TRANSACTION_READ_COMMITTED");
			return closeAtTheEnd(new Instance(pool, "memory"));
		}

		private static void assertOutcome(Caller job, boolean conflict) {
			if (conflict) {
				job.assertFailsWith(ConcurrencyFailureException.class);
			}
			else {
				job.assertSucceeds();
			}
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDb {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDbWithMySqlDriver extends InnoDb {

		MariaDbWithMySqlDriver() {
			super(Engine.MARIADB);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return (DriverManagerDataSource) MariaDbServer.mysqlDriverDataSource();
		}

		@ParameterizedTest
		@ValueSource(strings = { "useServerPrepStmts=true", "useCursorFetch=true&defaultFetchSize=10" })
		void auditsCommitWithServerSideStatements(String options) {
			Instance instance = closeAtTheEnd(
					new Instance(Instance.pool(withUrl("jdbc:mysql://a/bank?" + options), 2), "memory"));
			audit(instance, newKey());
			audit(instance, newKey());
			assertThat(instance.balance(1)).isEqualTo(2);
		}

	}

	abstract static class InnoDb extends Contract {

		InnoDb(Engine engine) {
			super(engine);
		}

		@Test
		void newWitnessDoesNotWaitForTheGapOfANeighbor() throws SQLException {
			String key = newKey();
			audit(start("jdbc"), key);
			try (Connection neighbor = this.database.getConnection()) {
				neighbor.setAutoCommit(false);
				on(neighbor).queryForList("SELECT 1 FROM lock_fence WHERE resource = '#witness:9' FOR UPDATE");
				Instance instance = closeAtTheEnd(
						new Instance(Instance.pool(this.database, 4), "jdbc", "lock.fencing.claim-timeout=5m"));
				this.callers.complete(() -> audit(instance, key));
				assertThat(instance.balance(1)).isEqualTo(2);
			}
		}

		/** As while the pool's credentials rotate. */
		@Test
		void innerTransactionOfAnotherUserCommits() {
			start("memory");
			List<DriverManagerDataSource> users = Stream.of("a", "b").map((name) -> {
				String user = name + System.nanoTime();
				this.observer.execute("CREATE USER " + user);
				this.observer.execute("GRANT ALL ON * TO " + user);
				return new DriverManagerDataSource(this.database.getUrl(), user, "");
			}).toList();
			DelegatingDataSource rotating = new DelegatingDataSource(users.get(0));
			Instance instance = closeAtTheEnd(new Instance(DelegatingDataSource.class, rotating, "memory"));
			instance.methods().now(newKey(), () -> {
				rotating.setTargetDataSource(users.get(1));
				instance.methods().inNewTransaction(() -> instance.add(1, 1));
			});
			assertThat(instance.balance(1)).isOne();
		}

		@Test
		void rowsAreUsedAgainAndMayBeDeletedAtAnyTime() {
			Instance instance = closeAtTheEnd(new Instance(Instance.pool(this.database, 2), "memory"));
			for (int round = 0; round < 2; round++) {
				this.observer.update("DELETE FROM lock_fence WHERE resource LIKE '#witness:%'");
				for (int i = 0; i < 10; i++) {
					String key = newKey();
					audit(instance, newKey());
					instance.inTransaction(() -> List.of(key, key).forEach((same) -> audit(instance, same)));
				}
			}
			assertThat(instance.balance(1)).isEqualTo(60);
			assertThat(this.observer.queryForList("SELECT 1 FROM lock_fence WHERE resource LIKE '#witness:%'"))
				.as("three for each connection, and a trace that the deletion has left")
				.hasSizeBetween(1, 8);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		Contract(Engine engine) {
			super(engine);
		}

		/** Otherwise, each failure of the first transaction would fail its tasks too. */
		@Test
		void methodThatHasHadAFurtherTransactionCommitsItsTokenBeforeItRuns() {
			Instance instance = start("jdbc");
			instance.methods().now(newKey(), Methods.NOTHING);
			instance.methods().now(newKey(), () -> assertThat(committedTokens()).isEmpty());
			audit(instance, newKey());
			instance.methods().now(newKey(), () -> assertThat(committedTokens()).hasSize(1));
		}

		private List<Long> committedTokens() {
			return this.observer.queryForList("SELECT token FROM lock_fence WHERE resource = ?", Long.class,
					CurrentLock.leases().get(0).name());
		}

		static void audit(Instance instance, String key) {
			instance.methods().now(key, () -> instance.methods().inNewTransaction(() -> instance.add(1, 1)));
		}

	}

}
