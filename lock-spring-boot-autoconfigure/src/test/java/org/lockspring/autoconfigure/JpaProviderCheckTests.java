package org.lockspring.autoconfigure;

import java.util.Map;
import java.util.stream.Stream;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaVendorAdapter;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.EclipseLinkJpaVendorAdapter;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("extended")
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class JpaProviderCheckTests {

	private static final String WARNING = "uses the JPA provider";

	@ParameterizedTest
	@CsvSource({ "eclipselink.cache.shared.default, true, true", "eclipselink.cache.shared.default, false, false",
			"jakarta.persistence.sharedCache.mode, NONE, false" })
	void sharedCacheOfAnotherProviderIsAWarning(String setting, String value, boolean reported, CapturedOutput output) {
		application(new EclipseLinkJpaVendorAdapter(), Plain.class, setting, value).run((context) -> {
			lock(context, LockMode.EFFICIENCY, true);
			assertThat(output).doesNotContain(WARNING);
			lock(context, LockMode.CORRECTNESS, false);
			lock(context, LockMode.CORRECTNESS, false);
		});

		assertThat(output.getOut().lines().filter((line) -> line.contains(WARNING))).hasSize(reported ? 1 : 0)
			.allSatisfy((line) -> assertThat(line).contains("org.eclipse.persistence", "Plain", "sharedCache.mode=NONE",
					"'entities' to lock.intended.jpa-provider"));
	}

	@Test
	void openContextOfAnotherProviderIsRefused() {
		application(new EclipseLinkJpaVendorAdapter(), Plain.class, "jakarta.persistence.sharedCache.mode", "NONE")
			.run((context) -> {
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> lock(context, LockMode.CORRECTNESS, true))
					.withMessageContainingAll(WARNING, "spring.jpa.open-in-view=false");
				lock(context, LockMode.CORRECTNESS, false);
			});
	}

	@Test
	void versionsHibernateOrThePropertyEndTheReport(CapturedOutput output) {
		Stream
			.of(application(new EclipseLinkJpaVendorAdapter(), Versioned.class, "unused", ""),
					application(new HibernateJpaVendorAdapter(), Plain.class, "unused", ""),
					application(new EclipseLinkJpaVendorAdapter(), Plain.class, "unused", "")
						.withPropertyValues("lock.jpa.refresh=false"))
			.forEach((application) -> application.run((context) -> lock(context, LockMode.CORRECTNESS, true)));

		assertThat(output).doesNotContain(WARNING);
	}

	private static void lock(ApplicationContext context, LockMode mode, boolean open) {
		EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
		try (EntityManager entities = factory.createEntityManager()) {
			if (open) {
				TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
			}
			context.getBean(LockTemplate.class).execute(LockRequest.of("k").withMode(mode), (lease) -> true);
		}
		finally {
			TransactionSynchronizationManager.unbindResourceIfPossible(factory);
		}
	}

	private static ApplicationContextRunner application(JpaVendorAdapter provider, Class<?> entity, String setting,
			String value) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:"));
		factory.setJpaVendorAdapter(provider);
		factory.setManagedTypes(PersistenceManagedTypes.of(entity.getName(), Base.class.getName()));
		factory.setJpaPropertyMap(Map.of("eclipselink.weaving", "false", setting, value));
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
			.withBean("entities", LocalContainerEntityManagerFactoryBean.class, () -> factory);
	}

	@Entity(name = "Plain")
	public static class Plain {

		@Id
		long id;

	}

	@MappedSuperclass
	public static class Base {

		@Version
		long version;

	}

	@Entity(name = "Versioned")
	public static class Versioned extends Base {

		@Id
		long id;

	}

}
