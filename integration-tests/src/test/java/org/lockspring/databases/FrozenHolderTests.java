package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockUnavailableException;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/** What an operator sees of a transaction that blocks a key, and can do about it. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class FrozenHolderTests {

	private static final String TAKEOVERS = "lock.fencing.jdbc.terminate-stale-transactions";

	private static final String SHORT_CLAIM = "lock.fencing.claim-timeout=1s";

	@Nested
	@UsesServer("postgresql")
	class Postgres extends ServerContract {

		Postgres() {
			super(Engine.POSTGRESQL, "innodb", "KILL", "neighboring");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends ServerContract {

		MySql() {
			super(Engine.MYSQL, "pg_", "PostgreSQL", "idle_in_transaction");
		}

		@Test
		void keyWithoutARowIsShownWhileItsGapIsLocked() throws SQLException {
			String key = newKey();
			LocksEndpoint endpoint = this.healthy.get(LocksEndpoint.class);
			try (Connection blocker = this.database.getConnection()) {
				blocker.setAutoCommit(false);
				on(blocker).queryForList("SELECT * FROM lock_fence FOR UPDATE");
				assertRefused(() -> this.healthy.methods().now(key, Methods.NOTHING));
				String first = blocked(endpoint, key);
				assertThat(Callers.soon().until(() -> blocked(endpoint, key), (later) -> !later.equals(first)))
					.as("after a check")
					.contains(key);
			}
			assertGone(endpoint, this.healthy.get(HealthIndicator.class), key);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends ServerContract {

		MariaDb() {
			super(Engine.MARIADB, "pg_", "PostgreSQL", "idle_in_transaction");
		}

	}

	@Nested
	class H2 extends Contract {

		H2() {
			super(null, "pg_", "innodb", TAKEOVERS);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return new DriverManagerDataSource("jdbc:h2:mem:frozen-holder;LOCK_TIMEOUT=1000", "sa", "");
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final Pattern ADVICE = Pattern.compile("(SELECT .*); then end it with ([^<]*)<\\w+>(\\)?)");

		/** Words of the advice for other databases. */
		private final String[] foreign;

		Instance frozen;

		Instance healthy;

		Contract(Engine engine, String... foreign) {
			super(engine);
			this.foreign = foreign;
		}

		@BeforeAll
		void startApplications() {
			this.frozen = closeAtTheEnd(new Instance(Instance.pool(this.database, 8), "jdbc", Instance.NO_TAKEOVERS));
			this.healthy = closeAtTheEnd(new Instance(Instance.pool(this.database, 4), "jdbc", SHORT_CLAIM,
					Instance.NO_TAKEOVERS, "management.endpoint.locks.show-keys=never"));
			// From its second call on, a method claims only in its transaction
			this.frozen.methods().now(newKey(), Methods.NOTHING);
		}

		@Test
		void keyIsShownUntilTheAdviceHasEndedItsTransaction(CapturedOutput output) {
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> this.frozen.methods().now(key, pause));
			this.healthy.expire(key);
			Throwable failure = catchThrowable(() -> this.healthy.methods().now(key, Methods.NOTHING));

			assertThat(failure).isInstanceOf(LockUnavailableException.class);
			assertThat(failure.getMessage()).doesNotContain(this.foreign).doesNotContain("HTTP");
			LocksEndpoint endpoint = this.healthy.get(LocksEndpoint.class);
			HealthIndicator health = this.healthy.get(HealthIndicator.class);
			assertShown(endpoint, health, key);
			assertThat(endpoint.lock(SecurityContext.NONE, newKey())).isNull();
			String warning = warning(output, key);
			if (this.engine != null) {
				assertThat(warning).contains("until that ends. Takeovers are off. Remove " + Instance.NO_TAKEOVERS);
			}

			follow(warning);
			assertGone(endpoint, health, key);
			holder.succeeds().complete(false);
			assertThat(holder.caller().outcome()).isPresent();
			this.healthy.methods().now(key, Methods.NOTHING);
		}

		@Test
		void keyIsNotShownWhileALaterHolderWorks() throws SQLException {
			String key = newKey();
			this.healthy.methods().now(key, Methods.NOTHING);
			try (Connection blocker = lockRows("lock_fence")) {
				assertRefused(() -> this.healthy.methods().now(key, Methods.NOTHING));
				assertThat(blocked(this.healthy.get(LocksEndpoint.class), key)).contains(key);
				blocker.rollback();
			}
			this.frozen.methods().waiting(key, Methods.NOTHING);
			Holder later = this.callers.hold((pause) -> this.frozen.methods().waiting(key, pause));
			Callers.soon().until(() -> !blocked(this.healthy.get(LocksEndpoint.class), key).contains(key));
			later.commit();
		}

		@Test
		void lockedEntryComesWithTheSameAdvice() throws SQLException {
			Instance impatient = closeAtTheEnd(
					new Instance(Instance.pool(this.database, 4), "jdbc", "lock.jdbc.timeout=1s"));
			String key = newKey();
			impatient.methods().now(key, Methods.NOTHING);
			Connection blocker = lockRows("lock_entry");
			try {
				follow(catchThrowable(() -> impatient.methods().now(key, Methods.NOTHING)).getMessage());
				impatient.methods().waiting(key, Methods.NOTHING);
			}
			finally {
				blocker.abort(Runnable::run);
				blocker.close();
			}
		}

		Connection lockRows(String table) throws SQLException {
			Connection connection = this.database.getConnection();
			connection.setAutoCommit(false);
			on(connection).update("UPDATE " + table + " SET token = token + 1 WHERE "
					+ (table.equals("lock_fence") ? "resource" : "name") + " NOT LIKE '%probe%'");
			return connection;
		}

		static void assertRefused(Runnable call) {
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(call::run);
		}

		String warning(CapturedOutput output, String key) {
			List<String> warnings = Callers.soon()
				.until(() -> output.getAll()
					.lines()
					.filter((line) -> line.contains("WARN") && line.contains(key + "}' is blocked"))
					.toList(), (found) -> !found.isEmpty());
			assertThat(warnings).singleElement().asString().doesNotContain(this.foreign);
			return warnings.get(0);
		}

		/** Run the query of a message, and end the transaction that it lists first. */
		void follow(String message) {
			Matcher advice = ADVICE.matcher(message);
			assertThat(advice.find()).as(message).isTrue();
			List<Long> sessions = this.observer.query(advice.group(1), (row, index) -> row.getLong(1));
			assertThat(sessions).isNotEmpty();
			this.observer.execute(advice.group(2) + sessions.get(0) + advice.group(3));
		}

		static void assertShown(LocksEndpoint endpoint, HealthIndicator health, String key) {
			assertThat(blocked(endpoint, key)).contains("key=" + key, "since=20");
			Map<String, Object> all = endpoint.locks(SecurityContext.NONE, null, null);
			assertThat(all).containsEntry("blockedTotal", 1);
			assertThat(all.toString()).contains("key=******, since=20").doesNotContain(key);
			assertThat(health.health().getStatus().getCode()).isEqualTo("DEGRADED");
			assertThat(health.health().getDetails().toString()).contains("blocked").doesNotContain(key);
		}

		/** No call of the key tells the instance. */
		static void assertGone(LocksEndpoint endpoint, HealthIndicator health, String key) {
			Callers.soon().until(() -> endpoint.lock(SecurityContext.NONE, key) == null);
			assertThat(endpoint.locks(SecurityContext.NONE, null, null)).doesNotContainKey("blocked");
			assertThat(health.health().getDetails()).doesNotContainKey("blockedLocks");
			assertThat(health.health().getStatus()).isNotEqualTo(Status.DOWN);
		}

		static String blocked(LocksEndpoint endpoint, String key) {
			Map<String, ?> found = endpoint.lock(SecurityContext.NONE, key);
			return (found != null) ? String.valueOf(found.get("blocked")) : "";
		}

	}

	abstract static class ServerContract extends Contract {

		ServerContract(Engine engine, String... foreign) {
			super(engine, foreign);
		}

		@Test
		void takeoversAreNotAdvisedIfTheyAreOn(CapturedOutput output) {
			Instance taking = closeAtTheEnd(new Instance(Instance.pool(this.database, 4), "jdbc", SHORT_CLAIM));
			String key = newKey();
			// Its instance has no takeovers, so its transaction has no mark
			Holder holder = this.callers.hold((pause) -> this.frozen.methods().now(key, pause));
			taking.expire(key);
			Throwable failure = catchThrowable(() -> taking.methods().now(key, Methods.NOTHING));
			assertThat(failure.getMessage() + warning(output, key)).contains("then end it with")
				.doesNotContain(TAKEOVERS);
			holder.rollBack();
		}

		@Test
		void reactiveCallerReportsTheKeyToo(CapturedOutput output) throws SQLException {
			try (ReactiveInstance reactive = new ReactiveInstance(this.database, "", List.of(), SHORT_CLAIM,
					"management.endpoints.web.exposure.include=locks")) {
				String key = newKey();
				Runnable call = () -> reactive.methods.correct(List.of(key), Mono.just(true))
					.block(ReactiveInstance.PATIENCE);
				// A first connection may take longer than a short claim timeout
				reactive.client.sql("SELECT 1").then().block(ReactiveInstance.PATIENCE);
				call.run();
				call.run();
				LocksEndpoint endpoint = reactive.get(LocksEndpoint.class);
				HealthIndicator health = reactive.get(HealthIndicator.class);
				Connection blocker = this.database.getConnection();
				try {
					blocker.setAutoCommit(false);
					on(blocker).update("UPDATE lock_fence SET updated_at = updated_at WHERE resource = ?",
							"app:{" + key + "}");
					assertRefused(call);
					String warning = warning(output, key);
					assertThat(warning).doesNotContain(TAKEOVERS);
					assertShown(endpoint, health, key);
					follow(warning);
					assertGone(endpoint, health, key);
				}
				finally {
					blocker.abort(Runnable::run);
					blocker.close();
				}
				call.run();
			}
		}

	}

}
