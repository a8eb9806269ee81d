package org.lockspring.jpa.internal;

import java.util.function.BiConsumer;

import javax.sql.DataSource;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/** Changes to entities that no fenced transaction writes. */
@Tag("slow")
@UsesServer("h2")
class LateChangeTests {

	private final ApplicationContextRunner application = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, HibernateJpaAutoConfiguration.class,
				TransactionAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.on-mistake=fail", "lock.efficiency.backend=memory",
				"lock.correctness.backend=memory", "lock.intended.lock-inside-transaction=*")
		.withBean(PersistenceManagedTypes.class, () -> PersistenceManagedTypes.of(Parcel.class.getName()))
		.withBean(Shipping.class);

	@ParameterizedTest
	@CsvSource({ "change, false, 1", "persist, false, 1", "remove, false, 1", "change, true, 1", "read, false, 0",
			"merge in a new transaction, false, 0" })
	void afterCommitListenerIsReportedIfItsChangeIsLost(String action, boolean insideTransaction, int reports) {
		this.application.run((context) -> {
			Shipping shipping = context.getBean(Shipping.class);
			EntityManager entities = shipping.entities();
			TransactionTemplate separate = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
			separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			Runnable ship = () -> shipping.ship(() -> {
				Parcel parcel = new Parcel(1);
				entities.persist(parcel);
				context.publishEvent(new Shipped(() -> {
					switch (action) {
						case "change" -> parcel.weight++;
						case "persist" -> entities.persist(new Parcel(2));
						case "remove" -> entities.remove(parcel);
						case "read" -> entities.createQuery("FROM Parcel").getResultList();
						default -> separate.executeWithoutResult((status) -> {
							parcel.weight++;
							entities.merge(parcel);
						});
					}
				}));
			});

			if (insideTransaction) {
				separate.executeWithoutResult((status) -> ship.run());
			}
			else {
				ship.run();
			}

			assertThat(LockMistakes.of(context).listWithSuspected()).hasSize(reports)
				.allMatch((report) -> report.remedy().endsWith("Shipping#ship' to lock.intended.change-after-commit"));
			assertThat(entities.find(Parcel.class, 1).weight).isEqualTo(action.startsWith("merge") ? 1 : 0);
		});
	}

	@ParameterizedTest
	@EnumSource
	void changeThatALockHasLeftUnwrittenIsNotFlushedAfterTheRelease(LockMode mode) {
		inView((context, parcel) -> {
			context.getBean(LockTemplate.class)
				.execute(LockRequest.of("parcel").withMode(mode), (lease) -> parcel.weight++);
			TransactionTemplate reading = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
			reading.setReadOnly(true);
			reading.executeWithoutResult(
					(status) -> context.getBean(Shipping.class).entities().createQuery("FROM Parcel").getResultList());
			assertThat(LockMistakes.of(context).list()).as("while nothing writes it").isEmpty();
			assertSavingIsRefused(context, parcel, "Make the locked method @Transactional");
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void changeOfAnAfterCommitListenerIsNotFlushedAfterTheRelease(boolean insideTransaction) {
		inView((context, parcel) -> {
			Runnable ship = () -> context.getBean(Shipping.class)
				.ship(() -> context.publishEvent(new Shipped(() -> parcel.weight++)));
			if (insideTransaction) {
				inTransaction(context, ship);
			}
			else {
				ship.run();
			}
			assertSavingIsRefused(context, parcel, insideTransaction ? "REQUIRES_NEW" : "@Transactional");
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "the same lock", "the same lock inside a transaction", "changed before", "undone" })
	void changeThatOverwritesNothingIsWritten(String way) {
		inView((context, parcel) -> {
			Shipping shipping = context.getBean(Shipping.class);
			Runnable save = () -> shipping.entities().merge(parcel);
			parcel.weight += way.equals("changed before") ? 1 : 0;
			context.getBean(LockTemplate.class)
				.execute(LockRequest.of("parcel").withMode(LockMode.CORRECTNESS),
						(lease) -> parcel.weight += way.equals("changed before") ? 0 : 1);
			switch (way) {
				case "the same lock" -> shipping.ship(save);
				case "the same lock inside a transaction" -> inTransaction(context, () -> shipping.ship(save));
				case "changed before" -> inTransaction(context, save);
				default -> {
					parcel.weight--;
					inTransaction(context, save);
				}
			}
			assertThat(storedWeight(context)).isEqualTo(way.equals("undone") ? 0 : 1);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "change", "persist", "remove", "read" })
	void changeInTheCallersContextOfAnotherManagerIsNotFlushed(String action) {
		this.application.withUserConfiguration(Stock.class).run((context) -> {
			EntityManager entities = context.getBean(Shipping.class).entities();
			inTransaction(context, () -> entities.persist(new Parcel(1)));
			Throwable failure = catchThrowable(
					() -> inTransaction(context, () -> context.getBean(Stock.class).take(() -> {
						Parcel parcel = entities.find(Parcel.class, 1);
						switch (action) {
							case "change" -> parcel.weight++;
							case "persist" -> entities.persist(new Parcel(2));
							case "remove" -> entities.remove(parcel);
							default -> assertThat(parcel.weight).isZero();
						}
					})));
			if (action.equals("read")) {
				assertThat(failure).isNull();
			}
			else {
				assertThat(failure).isInstanceOf(InvalidLockDefinitionException.class)
					.hasMessageContaining("remove joinTransaction = false");
			}
			assertThat(storedWeight(context)).isZero();
		});
	}

	private void inView(BiConsumer<ApplicationContext, Parcel> request) {
		this.application.run((context) -> {
			EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
			inTransaction(context, () -> context.getBean(Shipping.class).entities().persist(new Parcel(1)));
			try (EntityManager inView = factory.createEntityManager()) {
				TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(inView));
				request.accept(context, inView.find(Parcel.class, 1));
			}
			finally {
				TransactionSynchronizationManager.unbindResource(factory);
			}
		});
	}

	private static void assertSavingIsRefused(ApplicationContext context, Parcel parcel, String remedy) {
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> inTransaction(context, () -> context.getBean(Shipping.class).entities().merge(parcel)))
			.withMessageContainingAll("would be written after the release", remedy);
		assertThat(storedWeight(context)).isZero();
	}

	private static void inTransaction(ApplicationContext context, Runnable work) {
		new TransactionTemplate(context.getBean("transactionManager", PlatformTransactionManager.class))
			.executeWithoutResult((status) -> work.run());
	}

	private static int storedWeight(ApplicationContext context) {
		return new JdbcTemplate(context.getBean(DataSource.class)).queryForObject("SELECT weight FROM parcel",
				Integer.class);
	}

	@Test
	void unflushedChangeCountsAsAWriteOfAnUnguardedTransaction() {
		this.application.withPropertyValues("lock.fencing.jdbc.enabled=false")
			.withBean(FencingGuard.class, () -> (resource, token) -> {
			})
			.run((context) -> {
				Shipping shipping = context.getBean(Shipping.class);

				shipping.ship(() -> shipping.entities().find(Parcel.class, 1));
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> shipping.ship(() -> shipping.entities().persist(new Parcel(1))))
					.withMessageContaining("no fencing guard watches");

				assertThat(shipping.entities().find(Parcel.class, 1)).isNull();
			});
	}

	@Test
	void handlerThatOnlyRejectsDuplicatesGetsNoReportAboutEntities() {
		this.application.withBean(Handlers.class).run((context) -> {
			EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
			Shipping shipping = context.getBean(Shipping.class);
			shipping.ship(() -> shipping.entities().persist(new Parcel(1)));
			RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(new MockHttpServletRequest()));
			try (EntityManager inView = factory.createEntityManager()) {
				TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(inView));

				context.getBean(Handlers.class).weigh(inView.find(Parcel.class, 1));
				assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();

				inView.clear();
				context.getBean(LockTemplate.class).execute("k", (lease) -> inView.find(Parcel.class, 1).weight++);
				assertThat(LockMistakes.of(context).listWithSuspected()).singleElement()
					.asString()
					.contains("unwritten-entity");
			}
			finally {
				TransactionSynchronizationManager.unbindResource(factory);
				RequestContextHolder.resetRequestAttributes();
			}
		});
	}

	@Entity(name = "Parcel")
	static class Parcel {

		@Id
		int id;

		int weight;

		Parcel() {
		}

		Parcel(int id) {
			this.id = id;
		}

	}

	record Shipped(Runnable reaction) {
	}

	static class Shipping {

		@PersistenceContext
		private EntityManager entities;

		EntityManager entities() {
			return this.entities;
		}

		@Transactional
		@DistributedLock(key = "parcel", mode = LockMode.CORRECTNESS)
		void ship(Runnable work) {
			work.run();
		}

		@TransactionalEventListener
		void on(Shipped event) {
			event.reaction().run();
		}

	}

	static class Stock {

		@Bean
		@Primary
		static JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
		}

		@Bean
		static JdbcTransactionManager stockManager() {
			return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
		}

		@Transactional(transactionManager = "stockManager", propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "stock", joinTransaction = false)
		void take(Runnable work) {
			work.run();
		}

	}

	static class Handlers {

		@RejectDuplicates
		void weigh(Parcel parcel) {
			parcel.weight++;
		}

	}

}
