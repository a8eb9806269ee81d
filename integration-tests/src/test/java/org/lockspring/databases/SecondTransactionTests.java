package org.lockspring.databases;

import java.util.List;
import java.util.function.Consumer;

import com.zaxxer.hikari.HikariDataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** What each database tells about a second transaction under a lock. */
@Tag("slow")
@UsesServer({ "postgresql", "mysql", "mariadb" })
class SecondTransactionTests {

	@ParameterizedTest
	@EnumSource
	void unguardedTransactionFailsOnlyIfItHasWritten(Engine engine) {
		try (Instance instance = start(engine); HikariDataSource second = Instance.pool(engine.freshDatabase(), 1)) {
			JdbcTemplate jdbc = new JdbcTemplate(second);
			jdbc.execute("CREATE TABLE rate (percent INT)");
			jdbc.update("INSERT INTO rate VALUES (?)", 3);
			DataSourceTransactionManager manager = new DataSourceTransactionManager(second);
			instance.get(TransactionFence.class).register(manager);
			Consumer<Runnable> transaction = (work) -> new TransactionTemplate(manager)
				.executeWithoutResult((status) -> work.run());
			Runnable read = () -> assertThat(
					jdbc.queryForList("SELECT percent FROM rate GROUP BY percent ORDER BY 1", Integer.class))
				.containsExactly(3);
			List<Runnable> writes = List.of(() -> jdbc.update("UPDATE rate SET percent = ?", 4),
					() -> jdbc.update("DELETE FROM rate"), () -> jdbc.batchUpdate("INSERT INTO rate SELECT 5"),
					() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

						@Override
						public void beforeCommit(boolean readOnly) {
							jdbc.update("UPDATE rate SET percent = 6");
						}

					}));

			instance.methods().skipIfBusy("k", () -> transaction.accept(read));
			assertThat(instance.reports()).noneMatch((report) -> report.contains("no fencing guard"));
			for (Runnable write : writes) {
				assertRefused(() -> instance.methods().skipIfBusy("k", () -> transaction.accept(write)));
				assertRefused(() -> transaction.accept(() -> instance.methods().skipIfBusy("k", write)));
				instance.methods().skipIfBusy("k", () -> transaction.accept(read));
			}
		}
	}

	@ParameterizedTest
	@EnumSource
	void innerCommitIsReportedAboveReadCommitted(Engine engine) {
		for (String isolation : List.of("READ_COMMITTED", "REPEATABLE_READ")) {
			HikariDataSource pool = Instance.pool(engine.freshDatabase(), 4);
			pool.setTransactionIsolation("TRANSACTION_" + isolation);
			try (Instance instance = new Instance(pool, "memory", "lock.on-mistake=fail")) {
				instance.jdbc().execute("CREATE TABLE audit (id INT)");
				TransactionTemplate inner = new TransactionTemplate(instance.get(PlatformTransactionManager.class));
				inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
				// The level of the outer transaction decides
				inner.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);

				instance.methods().now("k", Methods.NOTHING);
				assertThat(instance.reports()).isEmpty();
				instance.methods()
					.now("k", () -> inner
						.executeWithoutResult((status) -> instance.jdbc().update("INSERT INTO audit VALUES (1)")));

				assertThat(instance.reports()).hasSize(isolation.equals("READ_COMMITTED") ? 0 : 1)
					.allMatch((report) -> report.endsWith("add 'Methods#now' to lock.intended.inner-commit"));
			}
		}
	}

	private static Instance start(Engine engine) {
		return new Instance(Instance.pool(engine.freshDatabase(), 4), "memory", "lock.on-mistake=fail");
	}

	private static void assertRefused(ThrowingCallable call) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(call)
			.withMessageContaining("no fencing guard watches");
	}

}
