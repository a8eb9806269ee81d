package org.lockspring.databases;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/** A transaction has its snapshot before it waits for the previous holder. */
@Tag("slow")
class EarlySnapshotTests {

	private static final String AT_BEGIN = "START TRANSACTION WITH CONSISTENT SNAPSHOT";

	abstract static class Contract extends DatabaseFixture {

		Contract(Engine engine) {
			super(engine);
		}

		@ParameterizedTest
		@ValueSource(strings = { AT_BEGIN, "SELECT * FROM account" })
		void waiterSeesTheCommitOfTheHolder(String begin) {
			assertNoUpdateIsLost(Disguise.beginningWith(this.database, begin));
		}

		void assertNoUpdateIsLost(HikariDataSource pool) {
			Instance instance = closeAtTheEnd(new Instance(pool, "transaction"));
			String key = newKey();
			Runnable deposits = () -> IntStream.range(0, 25)
				.forEach((i) -> instance.methods().waiting(key, () -> instance.increment(1)));
			Callers.Holder holder = this.callers.hold((pause) -> instance.methods().waiting(key, () -> {
				instance.increment(1);
				pause.run();
			}));
			List<Callers.Caller> waiters = List.of(this.callers.start(deposits), this.callers.start(deposits));
			awaitWaiting(waiters);
			holder.commit();
			waiters.forEach(Callers.Caller::assertSucceeds);
			assertThat(instance.balance(1)).isEqualTo(51);
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void leaseSeesTheCommitOfAnOlderHolderOrIsRefused(boolean claimsAhead) {
			Instance instance = closeAtTheEnd(new Instance(Disguise.beginningWith(this.database, AT_BEGIN), "memory",
					"lock.fencing.claim-on-acquire=" + claimsAhead));
			String key = newKey();
			// Only a later call could leave the claim to its transaction
			instance.methods().waiting(newKey(), Methods.NOTHING);
			Callers.Holder older = this.callers.hold((pause) -> instance.inTransaction(() -> {
				instance.get(JdbcFencingGuard.class)
					.claim(new StoredNames(Instance.NAMESPACE).of(key), new FencingToken(1));
				instance.increment(1);
				pause.run();
			}));
			Callers.Caller newer = this.callers
				.start(() -> instance.methods().waiting(key, () -> instance.increment(1)));
			Callers.soon()
				.until(() -> this.observer.queryForObject(
						this.engine.countWaitingSessions().replace("lock_entry", "lock_fence"), Integer.class) > 0);
			older.commit();
			if (claimsAhead) {
				newer.assertSucceeds();
			}
			else {
				newer.assertFailsWith(ConcurrencyFailureException.class);
			}
			assertThat(instance.balance(1)).isEqualTo(claimsAhead ? 2 : 1);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

		@Test
		void proxyRefusesTheQuestionAboutTheSnapshot() {
			assertNoUpdateIsLost(
					Disguise.pool(closeAtTheEnd(Disguise.beginningWith(this.database, AT_BEGIN)), (call) -> {
						if (call.getMethod().getName().equals("createStatement")
								&& TransactionSynchronizationManager.isActualTransactionActive()) {
							throw new SQLException("Not supported");
						}
						return call.proceed();
					}));
		}

		@Test
		void lookalikeIsNotTrustedToRevealItsSnapshot() {
			assertNoUpdateIsLost(Disguise.version(closeAtTheEnd(Disguise.snapshotAtFirstStatement(this.database)),
					"8.0.11-TiDB-v8.5.0"));
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

}
