package org.lockspring.composition;

import javax.sql.DataSource;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/** A holder checks whether a bill is paid. The replica never receives the payment. */
@Tag("extended")
@UsesServer("h2")
class ReplicaReadTests {

	private final DataSource primary = ThreadDataSources.database("fence");

	private final DataSource replica = ThreadDataSources.database("fence");

	@ParameterizedTest
	@CsvSource({ "false, false", "false, true", "true, false" })
	void readUnderTheLockSeesTheLastCommit(boolean jpa, boolean wrapped) {
		withManager(application(lazy(this.primary)), jpa).withPropertyValues("lock.fencing.jdbc.auto-commit=" + wrapped)
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				wallets.withoutTransaction(() -> payOnce(wallets));
				wallets.withoutTransaction(() -> payOnce(wallets));
				assertThat(wallets.balance()).isEqualTo(90);
				assertThat(wallets.reading(wallets::balance)).as("without the lock").isEqualTo(100);
			});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Tag("slow")
	@UsesServer("postgresql")
	void transactionStaysReadOnlyOnThePrimary(boolean jpa) {
		withManager(application(lazy(SqlServers.freshDatabase("postgresql", "fence"))), jpa).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(() -> assertThatRuntimeException()
				.isThrownBy(
						() -> wallets.reading(() -> context.getBean(JdbcTemplate.class).update("DELETE FROM wallet")))
				.withMessageContaining("read-only transaction"));
		});
	}

	/** With open-in-view, the write follows on the connection of the read. */
	@Test
	@Tag("slow")
	@UsesServer("postgresql")
	void connectionOfARequestCanWriteAfterwards() {
		withManager(application(lazy(SqlServers.freshDatabase("postgresql", "fence"))), true).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
			try (EntityManager entities = factory.createEntityManager()) {
				TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
				wallets.withoutTransaction(() -> payOnce(wallets));
				wallets.withoutTransaction(() -> payOnce(wallets));
			}
			finally {
				TransactionSynchronizationManager.unbindResource(factory);
			}
			assertThat(wallets.balance()).isEqualTo(90);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "Wallets#withoutTransaction", "*.Wallets.reading" })
	void intendedReadStaysOnTheReplica(String name) {
		application(lazy(this.primary)).withPropertyValues("lock.intended.replica-read=" + name).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.add(1);
			wallets.withoutTransaction(() -> assertThat(wallets.reading(wallets::balance)).isEqualTo(100));
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void readThatCannotBeMovedIsRefusedAndTheRemedyWorks(boolean router) {
		application(router ? new LazyConnectionDataSourceProxy(byReadOnlyFlag())
				: lazy(ThreadDataSources.traced(this.primary)))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> wallets.withoutTransaction(() -> payOnce(wallets)))
					.withMessageContainingAll("Wallets.reading", "reads from a replica", "@Transactional");
				assertThat(wallets.balance()).isEqualTo(100);
				wallets.inTransaction(() -> payOnce(wallets));
				wallets.inTransaction(() -> payOnce(wallets));
				assertThat(wallets.balance()).isEqualTo(90);
			});
	}

	@Test
	void separateReadInsideTheTransactionIsReported() {
		application(lazy(this.primary)).withPropertyValues("lock.on-mistake=warn").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			TransactionTemplate separate = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
			separate.setReadOnly(true);
			separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			wallets.inTransaction(() -> separate.execute((status) -> wallets.balance()));
			assertThat(Wallets.reports(context)).singleElement().asString().contains("reads from a replica");
		});
	}

	/** Without a lazy proxy, the router chooses before Spring sets the flag. */
	@Test
	void routerThatStillReadsFromThePrimaryIsNotReported() {
		application(byReadOnlyFlag()).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(() -> payOnce(wallets));
			assertThat(wallets.reading(wallets::balance)).isEqualTo(90);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void tenantCanStillBeChosenInsideTheTransaction() {
		application(new LazyConnectionDataSourceProxy(ThreadDataSources.dynamic(this.primary, this.replica)))
			.run((context) -> {
				Wallets wallets = context.getBean(Wallets.class);
				wallets.add(1);
				wallets.withoutTransaction(() -> assertThat(
						wallets.<Integer>reading(() -> ThreadDataSources.as("north", wallets::balance)))
					.isEqualTo(100));
			});
	}

	private static void payOnce(Wallets wallets) {
		if (wallets.reading(wallets::balance) == 100) {
			wallets.inTransaction(() -> wallets.add(-10));
		}
	}

	private DataSource lazy(DataSource target) {
		LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(target);
		lazy.setReadOnlyDataSource(this.replica);
		return lazy;
	}

	private DataSource byReadOnlyFlag() {
		return ThreadDataSources.router(this.primary, this.replica,
				TransactionSynchronizationManager::isCurrentTransactionReadOnly);
	}

	private static ApplicationContextRunner withManager(ApplicationContextRunner application, boolean jpa) {
		return jpa ? application.withConfiguration(AutoConfigurations.of(HibernateJpaAutoConfiguration.class))
				: application;
	}

	private static ApplicationContextRunner application(DataSource dataSource) {
		return Wallets.application("memory")
			.withBean(DataSource.class, () -> dataSource)
			.withPropertyValues("lock.on-mistake=fail");
	}

}
