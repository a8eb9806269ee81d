package org.lockspring.databases;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Unless the application asks for takeovers, they need a route that is seen to be safe.
 */
@Tag("slow")
class SafeRouteTests {

	private static final String PROBE = "SELECT 0 + CONNECTION_ID()";

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void locksInMemoryEndNothing(CapturedOutput output) {
			Instance first = closeAtTheEnd(new Instance(Instance.pool(this.database, 2), "memory"));
			Instance second = closeAtTheEnd(new Instance(Instance.pool(this.database, 2), "memory", BRIEF_CLAIMS));
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> first.methods().now(key, pause));
			assertBlocked(second, key, output, "off for locks in memory");
			holder.commit();
		}

		@Test
		void poolThatCannotBeCopiedEndsNothing(CapturedOutput output) {
			Instance successor = start(Instance.sharedPool(this.database, 4));
			String key = newKey();
			Holder holder = stall(this.direct, key);
			assertBlocked(successor, key, output, "cannot be copied");
			holder.rollBack();
		}

		@Test
		void missingPrivilegeShowsOnlyWhenAKeyIsBlocked(CapturedOutput output) {
			String user = "restricted" + System.nanoTime();
			this.observer.execute("CREATE USER " + user);
			this.observer.execute("GRANT ALL ON ALL TABLES IN SCHEMA public TO " + user);
			Instance successor = start(Instance.pool(new DriverManagerDataSource(this.database.getUrl(), user, ""), 4));
			String key = newKey();
			Holder holder = stall(this.direct, key);
			assertBlocked(successor, key, output, "GRANT pg_signal_backend");
			holder.rollBack();
			assertThat(successor.get(JdbcFencingGuard.class).assumptions())
				.noneMatch((assumption) -> assumption.toString().contains("takeover-rights"));
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL);
		}

		@Test
		void fatalTimeoutIsFoundAmongTheDriversProperties(CapturedOutput output) {
			HikariDataSource pool = Instance.pool(this.database, 2);
			pool.addDataSourceProperty("queryTimeoutKillsConnection", "true");
			assertNoMarks(start(pool), output, "with queryTimeoutKillsConnection");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDb {

		MariaDb() {
			super(Engine.MARIADB);
		}

		@Test
		void replayIsFoundAmongTheDriversProperties(CapturedOutput output) {
			HikariDataSource pool = Instance.pool(withUrl("jdbc:mariadb:sequential://a/bank"), 2);
			pool.addDataSourceProperty("transactionReplay", "true");
			assertNoMarks(start(pool), output, "replay the transaction");
		}

	}

	abstract static class InnoDb extends Contract {

		InnoDb(Engine engine) {
			super(engine);
		}

		@Test
		void proxyGetsNoMarkNorGateNorKill(CapturedOutput output) {
			Statements sent = new Statements();
			Instance behind = start(proxy(() -> true, sent));
			assertNoMarks(behind, output, "a proxy could let KILL");
			String key = newKey();
			Holder holder = stall(this.direct, key);
			assertBlocked(behind, key, output, "a proxy could let KILL");
			holder.rollBack();
			assertThat(sent.all()).noneMatch((sql) -> sql.contains("GET_LOCK") || sql.contains("KILL"))
				.containsOnlyOnce(PROBE);
		}

		/** The ids of a proxy and its server can be equal by chance. */
		@Test
		void successorProbesAgainBeforeItsKill(CapturedOutput output) {
			AtomicBoolean differ = new AtomicBoolean();
			Statements sent = new Statements();
			Instance behind = start(proxy(differ::get, sent));
			differ.set(true);
			sent.clear();
			String key = newKey();
			Holder holder = stall(this.direct, key);
			assertBlocked(behind, key, output, "a proxy could let KILL");
			holder.rollBack();
			assertThat(sent.all()).noneMatch((sql) -> sql.contains("KILL"));
		}

		/**
		 * As a rollback after a restart, whose connection id belongs to somebody else.
		 */
		@Test
		void markFromBeforeTheServersStartIsSpared(CapturedOutput output) {
			Instance successor = start(Instance.pool(this.database, 4));
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> this.direct.methods().now(key, () -> {
				for (String mark : marksOfThisTransaction(this.direct)) {
					this.direct.jdbc()
						.update("UPDATE lock_fence SET updated_at = '2001-01-01' WHERE resource = ?", mark);
				}
				pause.run();
			}));
			successor.expire(key);
			assertBlocked(successor, key, output, "No takeover applies");
			holder.rollBack();
		}

		/** Stands in for a proxy that has its own ids for the clients' connections. */
		private HikariDataSource proxy(BooleanSupplier idsDiffer, Statements sent) {
			return Disguise.pool(this.database, (call) -> {
				if (idsDiffer.getAsBoolean() && Arrays.asList(call.getArguments()).contains(PROBE)) {
					((Statement) sent.invoke(((ProxyMethodInvocation) call).invocableClone())).close();
					call.getArguments()[0] = PROBE + " + 1000";
					return call.proceed();
				}
				return sent.invoke(call);
			});
		}

		void assertNoMarks(Instance instance, CapturedOutput output, String reason) {
			instance.methods().now(newKey(), () -> {
				assertThat(marksOfThisTransaction(instance)).isEmpty();
				instance.methods().inNewTransaction(() -> instance.add(1, 1));
			});
			assertThat(lines(output, "INFO", reason)).hasSize(1);
			assertThat(lines(output, "WARN", "terminate-stale-transactions")).isEmpty();
		}

		private static List<String> marksOfThisTransaction(Instance instance) {
			return instance.jdbc()
				.queryForList(
						"SELECT CAST(resource AS CHAR) FROM lock_fence WHERE token = ? "
								+ "AND resource LIKE CONCAT('#open:', CONNECTION_ID(), ':%')",
						String.class, CurrentLock.fencingToken().value());
		}

	}

	@ExtendWith(OutputCaptureExtension.class)
	abstract static class Contract extends DatabaseFixture {

		static final String BRIEF_CLAIMS = "lock.fencing.claim-timeout=1s";

		Instance direct;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplication() {
			this.direct = start(Instance.pool(this.database, 4));
		}

		/** Otherwise, the callbacks of the task could overwrite the successor. */
		@Test
		void lenderIsExemptIfTheSpareConnectionFails(CapturedOutput output) {
			AtomicBoolean failing = new AtomicBoolean();
			Instance holding = start(Disguise.pool(this.database, (call) -> {
				if (failing.get() && call.getMethod().getName().equals("setNetworkTimeout")
						&& call.getArguments()[1].equals(3000)) {
					throw new SQLException("There is no spare connection");
				}
				return call.proceed();
			}));
			failing.set(true);
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> holding.methods()
				.now(key, () -> CompletableFuture
					.runAsync(new LeaseTaskDecorator().decorate(() -> holding.inTransaction(() -> {
						holding.add(1, 1);
						ProxyTests.Fixture.afterCommit(pause);
					})), new SimpleAsyncTaskExecutor())
					.join()));
			this.direct.expire(key);
			assertBlocked(this.direct, key, output, "No takeover applies");
			holder.commit();
			assertThat(lines(output, "INFO", "spare connection has failed")).hasSize(1);
		}

		Instance start(HikariDataSource pool) {
			Instance instance = closeAtTheEnd(new Instance(pool, "jdbc", BRIEF_CLAIMS));
			instance.methods().now(newKey(), Methods.NOTHING);
			return instance;
		}

		Holder stall(Instance instance, String key) {
			Holder holder = this.callers.hold((pause) -> instance.methods().now(key, pause));
			this.direct.expire(key);
			return holder;
		}

		/** The blocked key gets the only WARN about takeovers. */
		void assertBlocked(Instance successor, String key, CapturedOutput output, String reason) {
			this.callers.start(() -> successor.methods().now(key, Methods.NOTHING))
				.assertFailsWith(LockUnavailableException.class);
			assertThat(lines(output, "WARN", key + "}' is blocked")).singleElement().asString().contains(reason);
			assertThat(lines(output, "WARN", "terminate-stale-transactions"))
				.allMatch((line) -> line.contains("is blocked"));
			assertThat(output).doesNotContain("has ended the database connection");
		}

		static Stream<String> lines(CapturedOutput output, String level, String text) {
			return output.getAll().lines().filter((line) -> line.contains(level) && line.contains(text));
		}

	}

}
