package org.lockspring.composition;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.hibernate.annotations.TenantId;
import org.hibernate.cfg.MultiTenancySettings;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/** Hibernate asks for the tenant when a transaction begins. */
@Tag("extended")
@UsesServer("h2")
class TenantResolverTests {

	private static final ThreadLocal<String> tenant = ThreadLocal.withInitial(() -> "default");

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void entityBelongsToTheTenantOfTheAspect(String backend) {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, DataSourceAutoConfiguration.class,
					JdbcTemplateAutoConfiguration.class, HibernateJpaAutoConfiguration.class,
					TransactionAutoConfiguration.class, LockAutoConfiguration.class,
					LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues("spring.datasource.generate-unique-name=true", "lock.efficiency.backend=memory",
					"lock.correctness.backend=" + backend)
			.withUserConfiguration(Invoices.class, North.class)
			.withBean(PersistenceManagedTypes.class, () -> PersistenceManagedTypes.of(Invoice.class.getName()))
			.withBean(HibernatePropertiesCustomizer.class,
					() -> (properties) -> properties.put(MultiTenancySettings.MULTI_TENANT_IDENTIFIER_RESOLVER,
							new Resolver()))
			.run((context) -> {
				context.getBean(Invoices.class).create(1);
				assertThat(context.getBean(JdbcTemplate.class).queryForList("SELECT tenant FROM invoice", String.class))
					.containsExactly("north");
			});
	}

	static class Invoices {

		@PersistenceContext
		private EntityManager entities;

		@Transactional
		@DistributedLock(key = "invoice:#{#id}", mode = LockMode.CORRECTNESS, once = "forever")
		public void create(long id) {
			Invoice invoice = new Invoice();
			invoice.id = id;
			this.entities.persist(invoice);
		}

	}

	@Entity(name = "invoice")
	static class Invoice {

		@Id
		long id;

		@TenantId
		String tenant;

	}

	@Aspect
	@Order(0)
	static class North {

		@Around("execution(* *..TenantResolverTests.Invoices.*(..))")
		Object choose(ProceedingJoinPoint method) throws Throwable {
			tenant.set("north");
			try {
				return method.proceed();
			}
			finally {
				tenant.remove();
			}
		}

	}

	static class Resolver implements CurrentTenantIdentifierResolver<String> {

		@Override
		public String resolveCurrentTenantIdentifier() {
			return tenant.get();
		}

		@Override
		public boolean validateExistingCurrentSessions() {
			return false;
		}

	}

}
