package org.lockspring.autoconfigure;

import java.util.Map;

import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaVendorAdapter;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.EclipseLinkJpaVendorAdapter;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

import static org.assertj.core.api.Assertions.assertThat;

@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class JpaProviderCheckTests {

	private static final String WARNING = "uses the JPA provider";

	@Test
	void otherProviderIsReportedWithTheRemedy(CapturedOutput output) {
		start(new EclipseLinkJpaVendorAdapter());
		assertThat(output).containsOnlyOnce(WARNING)
			.contains("'entities'", "org.eclipse.persistence", "sharedCache.mode=NONE", "lock.intended.jpa-provider");
	}

	@Test
	void propertyTurnsTheWarningOff(CapturedOutput output) {
		start(new EclipseLinkJpaVendorAdapter(), "lock.jpa.refresh=false");
		assertThat(output).doesNotContain(WARNING);
	}

	@Test
	void hibernateIsNotReported(CapturedOutput output) {
		start(new HibernateJpaVendorAdapter());
		assertThat(output).doesNotContain(WARNING);
	}

	private static void start(JpaVendorAdapter provider, String... properties) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:"));
		factory.setJpaVendorAdapter(provider);
		factory.setManagedTypes(PersistenceManagedTypes.of());
		factory.setJpaPropertyMap(Map.of("eclipselink.weaving", "false"));
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues(properties)
			.withBean("entities", LocalContainerEntityManagerFactoryBean.class, () -> factory)
			.run((context) -> assertThat(context.getBean(EntityManagerFactory.class).isOpen()).isTrue());
	}

}
