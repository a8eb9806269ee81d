package org.lockspring.composition;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

import javax.sql.DataSource;

import jakarta.transaction.Status;
import jakarta.transaction.SystemException;
import jakarta.transaction.UserTransaction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.backend.Assumption;
import org.lockspring.core.SenderLocks;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.OwnTables;
import org.lockspring.testing.UsesServer;
import org.mockito.Mockito;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;

/** What {@code lock.on-mistake=fail} does with the risks that docs/limits.md lists. */
@Tag("extended")
@UsesServer("h2")
class GapTests {

	private static final String HEADER = "\"k\";token=\"1\"";

	private final DataSource second = ThreadDataSources.database("fence");

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void unguardedTransactionIsRolledBackEachTime(boolean lockInside) {
		withSecondDatabase().run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Runnable call = lockInside ? () -> inSecondDatabase(context, () -> wallets.withoutTransaction(this::empty))
					: () -> wallets.withoutTransaction(() -> inSecondDatabase(context, this::empty));
			assertRefused(call, "no fencing guard watches");
			assertRefused(call, "add 'Wallets#withoutTransaction' to lock.intended.unguarded-transaction");
			assertThat(secondBalance()).isEqualTo(100);
			assertThat(Wallets.reports(context)).filteredOn((report) -> report.contains("no fencing guard")).hasSize(1);
		});
	}

	@Test
	void unguardedTransactionThatOnlyReadsIsNoMistake() {
		withSecondDatabase().run((context) -> {
			context.getBean(Wallets.class)
				.withoutTransaction(() -> inSecondDatabase(context, () -> assertThat(secondBalance()).isEqualTo(100)));

			assertThat(Wallets.reports(context)).noneMatch((report) -> report.contains("no fencing guard"));
		});
	}

	@Test
	void fencedTransactionDoesNotExcuseAnUnguardedOne() {
		withSecondDatabase().run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertRefused(() -> wallets.withoutTransaction(() -> {
				wallets.inTransaction(() -> wallets.add(1));
				inSecondDatabase(context, this::empty);
			}), "no fencing guard watches");
		});
	}

	@Test
	void fencedTransactionDoesNotExcuseAnUnguardedOneInsideIt() {
		withSecondDatabase().run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.inTransaction(() -> inSecondDatabase(context, this::secondBalance));
			assertRefused(() -> wallets.inTransaction(() -> inSecondDatabase(context, this::empty)),
					"no fencing guard watches");
			assertRefused(
					() -> new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
						.executeWithoutResult(
								(status) -> inSecondDatabase(context, () -> wallets.withoutTransaction(this::empty))),
					"no fencing guard watches");
			assertThat(secondBalance()).isEqualTo(100);
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void guardOrDeclarationEndsTheReport(boolean guard) {
		(guard ? withSecondGuard(withSecondDatabase())
				: withSecondDatabase().withPropertyValues(
						"lock.intended.unguarded-transaction=other, Wallets#withoutTransaction",
						"lock.intended.unused-token=Wallets#withoutTransaction"))
			.run((context) -> {
				context.getBean(Wallets.class).withoutTransaction(() -> inSecondDatabase(context, this::empty));
				assertThat(secondBalance()).isZero();
				assertThat(Wallets.reports(context)).isEmpty();
			});
	}

	@Test
	void transactionThatFencesByHandHasToDeclareThat() {
		Consumer<BeanFactory> fenceByHand = (context) -> context.getBean(Wallets.class)
			.withoutTransaction(() -> inSecondDatabase(context, () -> new JdbcTemplate(this.second)
				.update("UPDATE wallet SET balance = 0 WHERE 0 < ?", CurrentLock.fencingToken().value())));
		withSecondDatabase()
			.run((context) -> assertRefused(() -> fenceByHand.accept(context), "no fencing guard watches"));
		assertThat(secondBalance()).isEqualTo(100);
		withSecondDatabase().withPropertyValues("lock.intended.unguarded-transaction=Wallets#withoutTransaction")
			.run(fenceByHand::accept);
		assertThat(secondBalance()).isZero();
	}

	@Test
	void applicationWithoutAGuardHasToDeclareThatItFencesByHand() {
		ApplicationContextRunner unguarded = failing("memory").withPropertyValues("lock.fencing.jdbc.enabled=false");
		unguarded.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertSuspected(context, "nothing checks their fencing tokens");
			assertRefused(() -> wallets.inTransaction(() -> wallets.add(1, CurrentLock::fencingToken)),
					"no fencing guard watches");
			assertThat(wallets.balance()).isEqualTo(100);
		});
		unguarded.withPropertyValues("lock.intended.no-guard=Wallets#*").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.inTransaction(() -> wallets.add(1, CurrentLock::fencingToken));
			assertThat(wallets.balance()).isEqualTo(101);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void unfencedPrimaryDatabaseFailsOnlyItsOwnTransactions() {
		withSecondGuard(withSecondDatabase()).withInitializer(OwnTables.only("lock")).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(() -> inSecondDatabase(context, this::empty));
			assertSuspected(context, "The primary database is not fenced");
			assertRefused(() -> wallets.inTransaction(() -> wallets.add(1)), "no fencing guard watches");
			assertThat(wallets.balance()).isEqualTo(100);
		});
	}

	@Test
	void uncheckedSenderIsRefusedUntilTheTableExists() {
		failing("transaction").withConfiguration(AutoConfigurations.of(LockHttpAutoConfiguration.class))
			.withInitializer(OwnTables.only("lock"))
			.run((context) -> {
				Supplier<String> receive = () -> context.getBean(SenderLocks.class)
					.execute(HEADER, "k", LockLease::key);
				assertRefused(() -> fail(receive.get()), "tokens of senders are not checked");
				String report = Wallets.reports(context).get(0);
				context.getBean(JdbcTemplate.class)
					.execute(report.substring(report.indexOf("CREATE TABLE"), report.lastIndexOf(')') + 1));
				assertThat(receive.get()).isEqualTo("k");
			});
	}

	@Test
	void lockInsideAReadOnlyTransactionRunsWithAWarning() {
		withSecondGuard(failing("memory")).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(() -> assertThat(wallets.reading(wallets::balance)).isEqualTo(100));
			assertThat(LockMistakes.of(context).listWithSuspected().toString()).doesNotContain("read-only");

			wallets.reading(() -> {
				wallets.withoutTransaction(() -> assertThat(wallets.balance()).isEqualTo(100));
				return null;
			});
			assertThat(LockMistakes.of(context).listWithSuspected().toString())
				.contains("cannot claim the fencing token");
		});
	}

	@Test
	void jtaTransactionIsRolledBack() throws SystemException {
		UserTransaction coordinator = Mockito.mock();
		Mockito.when(coordinator.getStatus()).thenReturn(Status.STATUS_NO_TRANSACTION, Status.STATUS_ACTIVE);
		failing("memory").withBean(JtaTransactionManager.class, () -> new JtaTransactionManager(coordinator))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				assertRefused(() -> wallets.inTransaction(() -> wallets.add(1)), "JTA");
				Mockito.verify(coordinator).rollback();
			});
	}

	@Test
	void writeOnAnotherThreadIsSuspected() {
		failing("memory").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Runnable transaction = () -> context.getBean(TransactionTemplate.class)
				.executeWithoutResult((status) -> wallets.add(1));
			wallets.withoutTransaction(() -> CompletableFuture.runAsync(transaction).join());
			assertSuspected(context, "no fenced transaction");
		});
	}

	@Test
	void separateTransactionUnderARowLockIsSuspected() {
		failing("transaction").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			TransactionTemplate separate = context.getBean(TransactionTemplate.class);
			separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			wallets.inTransaction(() -> separate.executeWithoutResult((status) -> wallets.add(1)));
			assertSuspected(context, "is separate from");
		});
	}

	private static void assertRefused(Runnable call, String text) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(call::run)
			.withMessageContaining(text);
	}

	private static void assertSuspected(BeanFactory context, String text) {
		assertThat(LockMistakes.of(context).listWithSuspected())
			.allMatch((report) -> report.finding() == Assumption.Finding.UNCHECKED)
			.anyMatch((report) -> report.statement().contains(text));
	}

	private static void inSecondDatabase(BeanFactory context, Runnable work) {
		context.getBean("second", TransactionTemplate.class).executeWithoutResult((status) -> work.run());
	}

	private void empty() {
		new JdbcTemplate(this.second).update("UPDATE wallet SET balance = 0");
	}

	private int secondBalance() {
		return new JdbcTemplate(this.second).queryForObject("SELECT balance FROM wallet", Integer.class);
	}

	private ApplicationContextRunner withSecondDatabase() {
		return failing("memory").withBean("second", TransactionTemplate.class,
				() -> new TransactionTemplate(new DataSourceTransactionManager(this.second)));
	}

	private ApplicationContextRunner withSecondGuard(ApplicationContextRunner application) {
		return application.withBean(JdbcFencingGuard.class, () -> new JdbcFencingGuard(this.second, "memory",
				Duration.ofMinutes(1), JdbcFencingGuard.DEFAULT_RETENTION));
	}

	private static ApplicationContextRunner failing(String backend) {
		return Wallets.application(backend).withPropertyValues("lock.on-mistake=fail");
	}

}
