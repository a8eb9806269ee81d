package org.lockspring.databases;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The wait time of a {@code transaction} lock does not depend on other timeouts. The
 * holder is in another instance, so that the database decides.
 */
@Tag("slow")
class WaitTimeTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDbContract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDbContract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		Instance longTimeout;

		private Instance shortTimeout;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplications() {
			this.longTimeout = start("transaction", this.engine.setLockTimeout(50));
			this.shortTimeout = start("transaction", this.engine.setLockTimeout(1));
		}

		String heldKey() {
			String key = newKey();
			this.callers.hold((pause) -> this.shortTimeout.methods().now(key, pause));
			return key;
		}

		@Test
		void methodWithATransactionTimeoutIsSkippedWhileTheLockIsHeld() {
			String key = heldKey();
			this.callers.complete(
					() -> this.longTimeout.methods().skipIfBusyWithTimeout(key, () -> this.longTimeout.add(1, 1)));
			assertThat(this.longTimeout.balance(1)).isZero();
		}

		@Test
		void waitEndsBeforeLongerTimeoutsOfTheSessionAndTheTransaction() {
			String key = heldKey();
			long start = System.nanoTime();
			this.callers.start(() -> this.longTimeout.methods().waitBrieflyWithTimeout(key, Methods.NOTHING))
				.assertFailsWith(LockNotAcquiredException.class);
			assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(900));
		}

		@Test
		void waitOutlastsAShorterLockTimeoutOfTheSession() {
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> this.longTimeout.methods().now(key, pause));
			Runnable call = () -> this.shortTimeout.methods().waiting(key, () -> this.shortTimeout.increment(1));
			List<Caller> waiters = List.of(this.callers.start(call),
					this.callers.start(() -> this.shortTimeout.inTransaction(call)));
			awaitWaiting(waiters);
			// MySQL checks for expired waits once a second
			Callers.soon().during(Duration.ofMillis(2200)).until(() -> waiters.stream().noneMatch(Caller::isDone));
			holder.commit();
			waiters.forEach(Caller::assertSucceeds);
			assertThat(this.shortTimeout.balance(1)).isEqualTo(2);
		}

	}

	abstract static class InnoDbContract extends Contract {

		InnoDbContract(Engine engine) {
			super(engine);
		}

		/** To cancel a statement, the driver opens a connection for KILL QUERY. */
		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void busyLockIsSkippedWithoutKillingAQuery(boolean inOpenTransaction) {
			String key = heldKey();
			long before = sum(this.observer, "SHOW GLOBAL STATUS LIKE 'Com_kill'");
			Runnable call = () -> this.longTimeout.methods().skipIfBusy(key, () -> this.longTimeout.add(1, 1));
			this.callers.complete(inOpenTransaction ? () -> this.longTimeout.inTransaction(call) : call);
			assertThat(sum(this.observer, "SHOW GLOBAL STATUS LIKE 'Com_kill'")).as("Com_kill").isEqualTo(before);
			assertThat(this.longTimeout.balance(1)).isZero();
		}

	}

}
