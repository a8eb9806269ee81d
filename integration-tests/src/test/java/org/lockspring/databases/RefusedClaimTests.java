package org.lockspring.databases;

import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.internal.ManagedLease;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/** On InnoDB, a claim is refused by an error, which undoes all but its row lock. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class RefusedClaimTests {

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

		@Test
		void driverLogsAnErrorThatNamesTheCause(CapturedOutput output) {
			stallAfterRefusal(newKey(), false).resumeAndFailWith(RuntimeException.class);
			assertThat(output.getAll().lines().filter((line) -> line.contains("out of range"))).singleElement()
				.asString()
				.contains("refused fencing token");
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final String TAKEOVERS = "lock.fencing.jdbc.terminate-stale-transactions=true";

		private static final ThreadLocal<Runnable> beforeRollback = ThreadLocal.withInitial(() -> Methods.NOTHING);

		private final Statements sent = new Statements();

		private Instance stale;

		private Instance successor;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplications() {
			this.stale = closeAtTheEnd(new Instance(Disguise.pool(this.database, (call) -> {
				if (call.getMethod().getName().equals("rollback")) {
					beforeRollback.get().run();
				}
				return this.sent.invoke(call);
			}), "jdbc", TAKEOVERS));
			this.successor = closeAtTheEnd(new Instance(Instance.pool(this.database, 4), "jdbc", TAKEOVERS));
		}

		@ParameterizedTest
		@ValueSource(booleans = { false, true })
		void successorEndsATransactionThatStallsAfterItsRefusal(boolean lossKnown) {
			String key = newKey();
			Holder holder = stallAfterRefusal(key, lossKnown);
			// Without the error, the row is never locked without a mark
			assertThat(this.sent.all().stream().anyMatch((sql) -> sql.contains("refused fencing token")))
				.isNotEqualTo(lossKnown);
			this.callers.complete(() -> this.successor.methods().now(key, () -> this.successor.increment(1)));
			holder.resumeAndFailWith(RuntimeException.class);
			assertThat(this.successor.balance(1)).isEqualTo(2);
		}

		Holder stallAfterRefusal(String key, boolean lossKnown) {
			return this.callers.hold((pause) -> {
				try (LockLease lease = this.stale.get(LockTemplate.class)
					.acquire(LockRequest.of(key).withMode(LockMode.CORRECTNESS))) {
					this.successor.expire(key);
					// This thread's lease would also fence the successor's transaction
					CompletableFuture
						.runAsync(() -> this.successor.methods().now(key, () -> this.successor.increment(1)))
						.join();
					if (lossKnown) {
						((ManagedLease) lease).lose(new IllegalStateException("It has expired"));
					}
					this.sent.clear();
					beforeRollback.set(pause);
					this.stale.inTransaction(() -> this.stale.add(1, 100));
				}
			});
		}

	}

}
