package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/** Proxies, clusters and full servers do no harm to borrowers, or through takeovers. */
@Tag("slow")
class ProxyTests {

	private static final String TAKEOVERS = "lock.fencing.jdbc.terminate-stale-transactions=true";

	private static final String BRIEF_CLAIMS = "lock.fencing.claim-timeout=1s";

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Fixture {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		/** As on a replica, the advisory locks of another database are separate. */
		@Test
		void innerTransactionCommitsIfPlainQueriesGoToAReplica() throws SQLException {
			Connection replica = closeAtTheEnd(this.engine.freshDatabase().getConnection());
			Instance instance = start(Disguise.pool(this.database, (call) -> {
				String sql = call.getMethod().getName().equals("prepareStatement") ? (String) call.getArguments()[0]
						: "";
				return (sql.startsWith("SELECT 1 WHERE pg_try_advisory") && !sql.endsWith("FOR SHARE"))
						? replica.prepareStatement(sql) : call.proceed();
			}), BRIEF_CLAIMS);
			audit(instance, Methods.NOTHING);
			assertThat(instance.balance(1)).isOne();
		}

		@Test
		void callReturnsIfTheConnectionOfTheLibraryGoesSilent(CapturedOutput output) {
			FaultProxy network = closeAtTheEnd(FaultProxy.to("127.0.0.1", port()));
			Instance instance = start(Instance.pool(through(network), 4), TAKEOVERS);
			String key = newKey();
			this.callers.complete(() -> instance.methods().now(key, () -> instance.methods().inNewTransaction(() -> {
				instance.add(1, 1);
				// The commit of the exemption is the next one
				afterCommit(() -> network.onlyRequestsWith("COMMIT").swallowReplies(1));
			})));
			assertThat(network.swallowed()).isOne();
			instance.methods().now(key, () -> instance.add(1, 1));
			assertThat(instance.balance(1)).isEqualTo(2);
			assertThat(warnings(output, "spare connection")).hasSize(1);
		}

		@Test
		void takeoversAreOffIfAdvisoryLocksAreRefused(CapturedOutput output) {
			start("memory");
			String user = "restricted" + System.nanoTime();
			this.observer.execute("CREATE USER " + user);
			this.observer.execute("GRANT ALL ON ALL TABLES IN SCHEMA public TO " + user);
			String function = "FUNCTION pg_try_advisory_xact_lock_shared(int, int)";
			this.observer.execute("REVOKE EXECUTE ON " + function + " FROM PUBLIC");
			try {
				assertFallsBack(Instance.pool(new DriverManagerDataSource(this.database.getUrl(), user, ""), 4), output,
						"permission denied");
			}
			finally {
				this.observer.execute("GRANT EXECUTE ON " + function + " TO PUBLIC");
			}
		}

		private DriverManagerDataSource through(FaultProxy proxy) {
			// A cached statement would not show its text
			return withUrl("jdbc:postgresql://a/bank?prepareThreshold=0", proxy.port(), proxy.port());
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Fixture {

		MySql() {
			super(Engine.MYSQL);
		}

		/** A replica has the witness's row, but neither its lock nor its session. */
		@Test
		void innerTransactionCommitsIfQueriesGoToAReplica() {
			Instance instance = start(Disguise.pool(this.database, (call) -> {
				if (call.getMethod().getName().equals("prepareStatement")) {
					call.getArguments()[0] = ((String) call.getArguments()[0])
						.replace("FROM information_schema.processlist",
								"FROM (SELECT * FROM information_schema.processlist LIMIT 0) AS sessions")
						.replaceAll("SELECT 1 FROM lock_fence WHERE .* FOR SHARE NOWAIT", "SELECT 1, ?");
				}
				return call.proceed();
			}), BRIEF_CLAIMS);
			audit(instance, Methods.NOTHING);
			assertThat(instance.balance(1)).isOne();
		}

		/** ShardingSphere does not bind the parameters of a CASE in an upsert. */
		@Test
		void lockInsideATransactionWorksBehindShardingSphere() {
			Instance instance = start(Disguise.refusing(this.database, "ON DUPLICATE KEY UPDATE.*CASE",
					new SQLException("No value specified", "07001")));
			for (int call = 0; call < 2; call++) {
				instance.inTransaction(() -> audit(instance, Methods.NOTHING));
			}
			assertThat(instance.balance(1)).isEqualTo(2);
		}

		@Test
		void fullServerIsAskedOnlyOnceForASpareConnection(CapturedOutput output) {
			AtomicBoolean full = new AtomicBoolean();
			DriverManagerDataSource limited = new DriverManagerDataSource(this.database.getUrl(),
					this.database.getUsername(), this.database.getPassword()) {

				@Override
				public Connection getConnection() throws SQLException {
					if (full.get()) {
						throw new SQLException("Too many connections", "08004", 1040);
					}
					return super.getConnection();
				}

			};
			Statements sent = new Statements();
			Instance instance = start(Disguise.pool(limited, sent), TAKEOVERS, "lock.jdbc.timeout=250ms");
			audit(instance, Methods.NOTHING);
			full.set(true);
			audit(instance, () -> afterCommit(Methods.NOTHING));
			full.set(false);
			sent.clear();
			audit(instance, () -> afterCommit(Methods.NOTHING));
			assertThat(sent.all())
				.as("the inner transaction's two tests of the witness, and none on a spare connection")
				.filteredOn((sql) -> sql.contains("FOR SHARE NOWAIT"))
				.hasSize(2);
			assertThat(instance.balance(1)).isEqualTo(3);
			assertThat(warnings(output, "spare connection")).singleElement()
				.asString()
				.contains("Too many connections");
		}

		@Test
		void takeoversAreOffIfNamedLocksAreRefused(CapturedOutput output) {
			SQLException refusal = new SQLException(
					"Percona-XtraDB-Cluster prohibits use of GET_LOCK with pxc_strict_mode = ENFORCING", "HY000", 1105);
			assertFallsBack(Disguise.refusing(this.database, "GET_LOCK", refusal), output, "prohibits");
		}

	}

	@ExtendWith(OutputCaptureExtension.class)
	abstract static class Fixture extends DatabaseFixture {

		Fixture(Engine engine) {
			super(engine);
		}

		void assertFallsBack(HikariDataSource pool, CapturedOutput output, String cause) {
			Instance instance = start(pool, TAKEOVERS);
			audit(instance, Methods.NOTHING);
			audit(instance, () -> afterCommit(Methods.NOTHING));
			assertThat(instance.balance(1)).isEqualTo(2);
			assertThat(warnings(output, "terminate-stale-transactions")).singleElement().asString().contains(cause);
		}

		Instance start(HikariDataSource pool, String... properties) {
			return closeAtTheEnd(new Instance(pool, "memory", properties));
		}

		void audit(Instance instance, Runnable further) {
			instance.methods().now(newKey(), () -> instance.methods().inNewTransaction(() -> {
				instance.add(1, 1);
				further.run();
			}));
		}

		static void afterCommit(Runnable callback) {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCommit() {
					callback.run();
				}

			});
		}

		static Stream<String> warnings(CapturedOutput output, String text) {
			return output.getAll().lines().filter((line) -> line.contains("WARN") && line.contains(text));
		}

	}

}
