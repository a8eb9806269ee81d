package org.lockspring.composition;

import java.sql.Connection;
import java.sql.Statement;
import java.util.function.Consumer;

import javax.sql.DataSource;

import com.baomidou.dynamic.datasource.annotation.DSTransactional;
import com.baomidou.dynamic.datasource.aop.DynamicDataSourceAnnotationAdvisor;
import com.baomidou.dynamic.datasource.aop.DynamicLocalTransactionInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.Advisor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;

/** Transactions that no transaction manager bean begins. */
@UsesServer("h2")
class ForeignTransactionTests {

	private final DataSource database = ThreadDataSources.database("fence");

	private final ApplicationContextRunner application = Wallets.application("memory", Work.class, Advice.class)
		.withBean(DataSource.class, () -> ThreadDataSources.dynamic(this.database, ThreadDataSources.database()))
		.withPropertyValues("lock.on-mistake=fail");

	@Test
	void writeIsRefusedIfItsCommitBypassesTheDataSource() {
		String kind = "dynamic";
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> wallets.withoutTransaction(() -> deposit(context, kind)))
				.withMessageContainingAll("Wallets#withoutTransaction", "bypasses", "Use Spring's @Transactional");
			assertThat(wallets.balance()).isEqualTo(100);
			deposit(context, kind);
			assertThat(wallets.balance()).as("without the lock").isEqualTo(101);
		});
	}

	@Test
	@Tag("extended")
	void methodThatReadsItsTokenHasToDeclareThatItFencesByHand() {
		Consumer<ApplicationContext> write = (context) -> context.getBean(Wallets.class).withoutTransaction(() -> {
			assertThat(CurrentLock.fencingToken()).isNotNull();
			deposit(context, "dynamic");
		});
		this.application.run((context) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> write.accept(context))
			.withMessageContaining("add 'Wallets#withoutTransaction' to lock.intended.foreign-transaction"));
		this.application.withPropertyValues("lock.intended.foreign-transaction=Wallets#withoutTransaction")
			.run(write::accept);
		assertThat(new JdbcTemplate(this.database).queryForObject("SELECT balance FROM wallet", Integer.class))
			.isEqualTo(101);
	}

	@ParameterizedTest
	@ValueSource(strings = { "by hand", "own manager" })
	void otherCommitsAreFenced(String kind) {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> wallets.withoutTransaction(() -> {
					deposit(context, kind);
					new JdbcTemplate(this.database)
						.update("UPDATE lock_fence SET token = token + 1, owner = 'successor'");
					deposit(context, kind);
				}));
			assertThat(wallets.balance()).isEqualTo(101);
		});
	}

	@Test
	void lockInsideSuchATransactionIsRefused() {
		this.application.run((context) -> {
			Work work = context.getBean(Work.class);
			Runnable never = () -> fail("It ran");
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> work.lockedAndDynamic(never))
				.withMessageContaining("it begins in");
			assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> work.dynamic(() -> context.getBean(Wallets.class).withoutTransaction(never)))
				.withMessageContaining("it begins in");
		});
	}

	@Test
	void remedyKeepsAStalledHolderFromWriting() {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertThatExceptionOfType(LockOutcomeUnknownException.class)
				.isThrownBy(() -> wallets.withoutTransaction(() -> {
					context.getBean(Work.class).transactional(() -> wallets.add(1));
					new JdbcTemplate(this.database)
						.update("UPDATE lock_fence SET token = token + 1, owner = 'successor'");
					context.getBean(Work.class).transactional(() -> wallets.add(10));
				}));
			assertThat(wallets.balance()).isEqualTo(101);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void lockInsideATransactionOfAnOwnManagerIsFenced() {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			ownManager(context).executeWithoutResult((status) -> wallets.withoutTransaction(() -> wallets.add(1)));
			assertThat(Wallets.reports(context)).singleElement()
				.asString()
				.contains("ends inside the open transaction");
		});
	}

	@Test
	void statementsOfTheLibraryAreNotReportedUnderAnotherPrefix() {
		Wallets.application("jdbc", Job.class).withPropertyValues("lock.tables.prefix=app_").run((context) -> {
			context.getBean(Job.class).run(() -> context.getBean(Wallets.class).add(1));
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	private static void deposit(BeanFactory context, String kind) {
		Runnable deposit = () -> context.getBean(Wallets.class).add(1);
		switch (kind) {
			case "dynamic" -> context.getBean(Work.class).dynamic(deposit);
			case "own manager" -> ownManager(context).executeWithoutResult((status) -> deposit.run());
			default -> context.getBean(JdbcTemplate.class).execute((Connection connection) -> {
				connection.setAutoCommit(false);
				try (Statement statement = connection.createStatement()) {
					statement.executeUpdate("UPDATE wallet SET balance = balance + 1");
				}
				connection.commit();
				return null;
			});
		}
	}

	private static TransactionTemplate ownManager(BeanFactory context) {
		return new TransactionTemplate(new DataSourceTransactionManager(context.getBean(DataSource.class)));
	}

	static class Work {

		@DSTransactional
		public void dynamic(Runnable work) {
			work.run();
		}

		@DSTransactional
		@DistributedLock(key = Wallets.KEY, mode = LockMode.CORRECTNESS)
		public void lockedAndDynamic(Runnable work) {
			work.run();
		}

		@Transactional
		public void transactional(Runnable work) {
			work.run();
		}

	}

	static class Job {

		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "1d", repeatFailed = false)
		void run(Runnable work) {
			work.run();
		}

	}

	static class Advice {

		@Bean
		@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
		static Advisor dynamicTransactionAdvisor() {
			return new DynamicDataSourceAnnotationAdvisor(new DynamicLocalTransactionInterceptor(true),
					DSTransactional.class);
		}

	}

}
