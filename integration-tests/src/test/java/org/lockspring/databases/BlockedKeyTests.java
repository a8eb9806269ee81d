package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** A holder stalls inside its transaction, and the next one has the default settings. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class BlockedKeyTests {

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

		/** If both expire together, the driver can hide a closed socket from its pool. */
		@Test
		void networkTimeoutEndsASecondAfterTheRoundedTimeoutOfAClaim() {
			List<Object> timeouts = new CopyOnWriteArrayList<>();
			HikariDataSource pool = closeAtTheEnd(Disguise.pool(this.database, (call) -> {
				if (call.getMethod().getName().equals("setNetworkTimeout")) {
					timeouts.add(call.getArguments()[1]);
				}
				return call.proceed();
			}));
			closeAtTheEnd(new JdbcFencingGuard(pool, "jdbc", Duration.ofMillis(1), Duration.ofDays(7))).claim(newKey(),
					new FencingToken(1));
			assertThat(timeouts).contains(2000).doesNotContain(1001);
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
	class H2 extends Contract {

		H2() {
			super(null);
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return new DriverManagerDataSource("jdbc:h2:mem:blocked-keys;LOCK_TIMEOUT=1000", "sa", "");
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final Duration CLAIM_TIMEOUT = Duration.ofSeconds(1);

		private final Statements sent = new Statements();

		private Instance stalled;

		private Instance healthy;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplications() {
			this.stalled = closeAtTheEnd(new Instance(Instance.pool(this.database, 8), "jdbc", Instance.NO_TAKEOVERS));
			HikariDataSource pool = Disguise.pool(this.database, this.sent);
			pool.setMaximumPoolSize(2);
			this.healthy = closeAtTheEnd(new Instance(pool, "jdbc", "lock.fencing.claim-timeout=" + CLAIM_TIMEOUT));
			// From its second call on, a method claims only in its transaction
			this.stalled.methods().waitingForBoth(newKey(), newKey(), Methods.NOTHING);
			this.healthy.methods().waitingForBoth(newKey(), newKey(), Methods.NOTHING);
			this.healthy.methods().now(newKey(), Methods.NOTHING);
			this.healthy.methods().waitingWithTimeout(newKey(), Methods.NOTHING);
		}

		@Test
		void laterCallersWaitAsLongWithoutAConnectionAndOneWarningIsLogged(CapturedOutput output) {
			Methods methods = this.healthy.methods();
			String known = newKey();
			String unknown = newKey();
			List<String> keys = List.of(known, unknown);
			methods.now(known, Methods.NOTHING);
			Holder holder = this.callers.hold((pause) -> this.stalled.methods().waitingForBoth(known, unknown, pause));
			keys.forEach(this.healthy::expire);
			int logged = output.length();

			assertRefused(keys, (key) -> methods.now(key, Methods.NOTHING));
			this.sent.clear();
			assertRefused(keys, (key) -> methods.now(key, Methods.NOTHING));
			assertRefused(keys, (key) -> this.healthy.get(LockTemplate.class)
				.execute(LockRequest.of(key).withMode(LockMode.CORRECTNESS), (lease) -> lease.fencingToken()));
			assertRefused(List.of(known), (key) -> methods.waitingForBoth(known, unknown, Methods.NOTHING));
			assertThat(this.sent.all()).as("statements that wait for the row")
				.noneMatch(
						(sql) -> sql.matches("(?s)(INSERT INTO|UPDATE) lock_fence.*") && !sql.contains("lock_timeout"));
			String log = output.getAll().substring(logged);
			assertThat(log).doesNotContain("could not be fenced", "could not be claimed");
			for (String key : keys) {
				assertThat(log.lines().filter((line) -> line.contains("WARN") && line.contains(key))).singleElement()
					.asString()
					.contains("is blocked", (this.engine != null) ? "No takeover applies" : "ABORT_SESSION");
			}

			// On H2, the database's own limit would end the wait
			if (this.engine != null) {
				this.sent.clear();
				List<Caller> waiters = keys.stream()
					.map((key) -> this.callers
						.start(() -> methods.waitingWithTimeout(key, () -> this.healthy.add(1, 1))))
					.toList();
				Callers.soon()
					.alias("the transaction's timeout replaces the claim timeout")
					.until(() -> this.sent.all().stream().filter((sql) -> sql.contains("SKIP LOCKED")).count() > 16);
				this.callers.complete(() -> this.healthy.balance(2));
				holder.rollBack();
				waiters.forEach(Caller::assertSucceeds);
				assertThat(this.healthy.balance(1)).isEqualTo(2);
			}
			holder.rollBack();
			methods.waitingForBoth(known, unknown, Methods.NOTHING);
			this.sent.clear();
			methods.now(known, Methods.NOTHING);
			assertThat(this.sent.all()).noneMatch((sql) -> sql.contains("lock_fence") && sql.contains("SKIP LOCKED"));
		}

		private void assertRefused(List<String> keys, Consumer<String> call) {
			keys.stream().map((key) -> this.callers.start(() -> {
				long start = System.nanoTime();
				assertThatThrownBy(() -> call.accept(key)).isExactlyInstanceOf(LockUnavailableException.class)
					.hasMessageContaining("could not be claimed within")
					.matches(new RetryableLockFailures());
				assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(CLAIM_TIMEOUT.minusMillis(100));
			})).toList().forEach(Caller::assertSucceeds);
		}

	}

}
