package org.lockspring.databases;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Session;
import org.hibernate.cfg.MultiTenancySettings;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.context.spi.TenantCredentialsMapper;
import org.hibernate.context.spi.TenantSchemaMapper;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A record in the default schema says nothing about the tenant that JPA chooses. */
@Tag("slow")
@UsesServer("postgresql")
class HibernateTenantTests extends DatabaseFixture {

	/** The name of a schema, and of the user who finds it first on the search path. */
	private static final String NORTH = "hibernate_north";

	private static final ThreadLocal<Boolean> north = ThreadLocal.withInitial(() -> false);

	HibernateTenantTests() {
		super(Engine.POSTGRESQL);
	}

	@BeforeAll
	void createTenant() {
		new Instance(Instance.pool(this.database, 2), "memory").close();
		this.observer.execute("""
				CREATE USER %1$s PASSWORD '%1$s';
				CREATE SCHEMA AUTHORIZATION %1$s;
				CREATE TABLE %1$s.lock_run (LIKE lock_run INCLUDING ALL);
				CREATE TABLE %1$s.lock_fence (LIKE lock_fence INCLUDING ALL);
				GRANT ALL ON ALL TABLES IN SCHEMA %1$s TO %1$s""".formatted(NORTH));
		closeAtTheEnd(() -> this.observer.execute("DROP OWNED BY %1$s CASCADE; DROP USER %1$s".formatted(NORTH)));
	}

	@ParameterizedTest
	@EnumSource
	void eachTenantDoesItsOwnWorkOnce(Choice choice) {
		// A pool would keep the tenant's schema, or refuse its credentials
		try (Instance instance = new Instance(DriverManagerDataSource.class, this.database, "memory",
				"spring.main.sources=" + Tenants.class.getName(), "choice=" + choice,
				"lock.intended.shared-once-key=*")) {
			Jobs jobs = instance.get(Jobs.class);
			for (BiConsumer<String, Runnable> job : List.<BiConsumer<String, Runnable>>of(instance.methods()::once,
					jobs::yearly)) {
				String key = newKey();
				AtomicInteger runs = new AtomicInteger();
				job.accept(key, runs::incrementAndGet);
				inNorth(() -> job.accept(key, runs::incrementAndGet));
				assertThat(runs).hasValue(2);
				assertDone(() -> job.accept(key, Methods.NOTHING));
				assertDone(() -> inNorth(() -> job.accept(key, Methods.NOTHING)));
			}
			assertOnlyANewJobWaitsForItsTick(jobs);
		}
	}

	private void assertOnlyANewJobWaitsForItsTick(Jobs jobs) {
		String key = newKey();
		assertDone(() -> inNorth(() -> jobs.fromNextTick(key, Methods.NOTHING)));
		this.observer.update(
				"INSERT INTO " + NORTH + ".lock_run VALUES (?, '2001-01-01T00:00:00Z', "
						+ "'2002-01-01T00:00:00Z', 'COMMITTED', 'old', '2001-01-01T00:00:00Z', 0)",
				Instance.NAMESPACE + ":{next:" + key + "}");
		AtomicInteger runs = new AtomicInteger();
		inNorth(() -> jobs.fromNextTick(key, runs::incrementAndGet));
		assertThat(runs).hasValue(1);
	}

	private static void assertDone(Runnable call) {
		assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(call::run);
	}

	private static void inNorth(Runnable call) {
		north.set(true);
		try {
			call.run();
		}
		finally {
			north.remove();
		}
	}

	private static String schema() {
		return north.get() ? NORTH : "public";
	}

	enum Choice {

		SCHEMA_MAPPER, CREDENTIALS_MAPPER, POST_PROCESSING

	}

	static class Tenants {

		@Bean
		LocalContainerEntityManagerFactoryBean entityManagerFactory(DriverManagerDataSource database,
				@Value("${choice}") Choice choice) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean() {

				@Override
				protected void postProcessEntityManager(EntityManager entities) {
					if (choice == Choice.POST_PROCESSING) {
						entities.unwrap(Session.class).doWork((connection) -> connection.setSchema(schema()));
					}
				}

			};
			factory.setDataSource(database);
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			factory.setManagedTypes(PersistenceManagedTypes.of(JpaUsers.Company.class.getName()));
			Map<String, Object> settings = new HashMap<>(Map.of("jakarta.persistence.validation.mode", "none"));
			if (choice != Choice.POST_PROCESSING) {
				settings.put(MultiTenancySettings.MULTI_TENANT_IDENTIFIER_RESOLVER, new Resolver());
			}
			if (choice == Choice.SCHEMA_MAPPER) {
				settings.put(MultiTenancySettings.MULTI_TENANT_SCHEMA_MAPPER,
						(TenantSchemaMapper<String>) (tenant) -> tenant);
			}
			if (choice == Choice.CREDENTIALS_MAPPER) {
				settings.put(MultiTenancySettings.MULTI_TENANT_CREDENTIALS_MAPPER, new Credentials(database));
			}
			factory.setJpaPropertyMap(settings);
			return factory;
		}

		@Bean
		JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
		}

		@Bean
		Jobs jobs() {
			return new Jobs();
		}

	}

	static class Jobs {

		@DistributedLock(key = "yearly:#{#key}", mode = LockMode.CORRECTNESS, once = "@yearly")
		void yearly(String key, Runnable work) {
			work.run();
		}

		@DistributedLock(key = "next:#{#key}", mode = LockMode.CORRECTNESS, once = "@yearly", fromNextTick = true)
		void fromNextTick(String key, Runnable work) {
			work.run();
		}

	}

	static class Resolver implements CurrentTenantIdentifierResolver<String> {

		@Override
		public String resolveCurrentTenantIdentifier() {
			return schema();
		}

		@Override
		public boolean validateExistingCurrentSessions() {
			return false;
		}

	}

	record Credentials(DriverManagerDataSource database) implements TenantCredentialsMapper<String> {

		@Override
		public String user(String tenant) {
			return tenant.equals(NORTH) ? NORTH : this.database.getUsername();
		}

		@Override
		public String password(String tenant) {
			return tenant.equals(NORTH) ? NORTH : this.database.getPassword();
		}

	}

}
