package org.lockspring.jpa.internal;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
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
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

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

	static class Handlers {

		@RejectDuplicates
		void weigh(Parcel parcel) {
			parcel.weight++;
		}

	}

}
