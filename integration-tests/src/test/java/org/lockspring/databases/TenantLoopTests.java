package org.lockspring.databases;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import javax.sql.DataSource;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.cfg.MultiTenancySettings;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.context.spi.TenantSchemaMapper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** A job with {@code once} that loops over tenants, each of which has a schema. */
@Tag("slow")
@UsesServer("postgresql")
class TenantLoopTests {

	private static final String HOME = "public";

	private static final List<String> TENANTS = List.of("north", "south");

	private static final ThreadLocal<String> tenant = ThreadLocal.withInitial(() -> HOME);

	@Nested
	class Router extends Cases {

		@Override
		Instance startInstance() {
			AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
				@Override
				protected Object determineCurrentLookupKey() {
					return tenant.get();
				}
			};
			router.setTargetDataSources(Map.of(HOME, this.database, "north", in("north"), "south", in("south")));
			return new Instance(AbstractRoutingDataSource.class, router, "memory", SteppedJobTests.JOBS);
		}

		private DataSource in(String schema) {
			return new DriverManagerDataSource(this.database.getUrl() + "?currentSchema=" + schema,
					this.database.getUsername(), this.database.getPassword());
		}

		@Override
		void bill() {
			this.instance.add(1, 1);
		}

		@Test
		void queryIsOnlyAWarning() {
			try (Instance own = startInstance()) {
				own.methods().once(newKey(), () -> forEachTenant((name) -> own.balance(1)));
				assertThat(own.reports()).singleElement().asString().contains("Methods#once", "NOT_SUPPORTED");
			}
		}

	}

	@Nested
	class Hibernate extends Cases {

		@Override
		Instance startInstance() {
			return new Instance(DriverManagerDataSource.class, this.database, "memory",
					SteppedJobTests.JOBS + "," + Sessions.class.getName());
		}

		@Override
		void bill() {
			entities().createNativeQuery("UPDATE account SET balance = balance + 1 WHERE id = 1").executeUpdate();
		}

		private EntityManager entities() {
			return EntityManagerFactoryUtils
				.getTransactionalEntityManager(this.instance.get(EntityManagerFactory.class));
		}

		@Test
		void innerLockMayRefreshTheEntitiesOfTheFirstTenant() {
			this.observer.execute("CREATE TABLE company AS SELECT 1 AS id, 0 AS visits");
			this.instance.methods().once(newKey(), () -> {
				assertThat(entities().find(JpaUsers.Company.class, 1)).isNotNull();
				forEachTenant((name) -> this.instance.get(LockTemplate.class)
					.executeWithoutResult(name, (lease) -> this.instance.methods().inNewTransaction(this::bill)));
			});
			assertThat(bills()).containsExactly(0, 1, 1);
		}

		@Test
		void queryIsRefusedToo() {
			assertRefused(() -> this.instance.methods()
				.once(newKey(), () -> forEachTenant((name) -> this.instance.balance(1))));
		}

	}

	abstract static class Cases extends DatabaseFixture {

		Instance instance;

		Cases() {
			super(Engine.POSTGRESQL);
		}

		abstract Instance startInstance();

		/** Write in the thread's transaction. */
		abstract void bill();

		@BeforeAll
		void createTenants() {
			new Instance(Instance.pool(this.database, 2), "memory").close();
			TENANTS.forEach((name) -> this.observer.execute("""
					CREATE SCHEMA %1$s;
					CREATE TABLE %1$s.lock_run (LIKE lock_run INCLUDING ALL);
					CREATE TABLE %1$s.lock_fence (LIKE lock_fence INCLUDING ALL);
					CREATE TABLE %1$s.account AS SELECT * FROM account""".formatted(name)));
			this.instance = closeAtTheEnd(startInstance());
		}

		@AfterEach
		void resetTenants() {
			tenant.remove();
			TENANTS.forEach((name) -> this.observer.update("UPDATE " + name + ".account SET balance = 0"));
		}

		static void forEachTenant(Consumer<String> work) {
			try {
				TENANTS.forEach((name) -> {
					tenant.set(name);
					work.accept(name);
				});
			}
			finally {
				tenant.remove();
			}
		}

		static void assertRefused(Runnable call) {
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(call::run)
				.withMessageContaining("NOT_SUPPORTED");
		}

		List<Integer> bills() {
			return this.observer.queryForList("""
					SELECT balance FROM account WHERE id = 1
					UNION ALL SELECT balance FROM north.account WHERE id = 1
					UNION ALL SELECT balance FROM south.account WHERE id = 1""", Integer.class);
		}

		private List<String> outcomes(String schema, String key) {
			return this.observer.queryForList("SELECT outcome FROM " + schema + ".lock_run WHERE name LIKE ?",
					String.class, "%" + key + "}");
		}

		@Test
		void loopInTheImplicitTransactionIsRefusedEvenIfItCatchesTheError() {
			String key = newKey();
			assertRefused(() -> this.instance.methods().once(key, () -> forEachTenant((name) -> bill())));
			assertRefused(() -> this.instance.methods().once(key, () -> forEachTenant((name) -> {
				assertRefused(this::bill);
			})));
			assertThat(bills()).containsOnly(0);
			assertThat(outcomes(HOME, key)).doesNotContain("COMMITTED");
		}

		@Test
		void loopWithNewTransactionsWorks() {
			this.instance.methods().once(newKey(), () -> {
				forEachTenant((name) -> this.instance.methods().inNewTransaction(this::bill));
				bill();
			});
			assertThat(bills()).containsExactly(1, 1, 1);
		}

		@Test
		void loopWithoutATransactionWorks() {
			String key = newKey();
			Runnable job = () -> this.instance.get(SteppedJobTests.Jobs.class).yearly(key, () -> {
				forEachTenant((name) -> this.instance.inTransaction(this::bill));
			});
			job.run();
			assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(job::run);
			assertThat(bills()).containsExactly(0, 1, 1);
		}

		@Test
		void runIsRecordedWhereItBeganEvenIfAnotherTenantStaysSet() {
			String key = newKey();
			SteppedJobTests.Jobs jobs = this.instance.get(SteppedJobTests.Jobs.class);
			tenant.set("north");
			assertThatIllegalStateException().isThrownBy(() -> jobs.yearly(key, () -> {
				tenant.set("south");
				throw new IllegalStateException();
			}));
			tenant.set("north");
			jobs.yearly(key, () -> {
				tenant.set("south");
				this.instance.inTransaction(this::bill);
			});
			assertThat(outcomes("north", key)).containsExactlyInAnyOrder("FAILED", "COMMITTED");
			assertThat(outcomes("south", key)).isEmpty();
			assertThat(outcomes(HOME, key)).isEmpty();
		}

	}

	static class Sessions {

		@Bean
		LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource database) {
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(database);
			factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
			factory.setManagedTypes(PersistenceManagedTypes.of(JpaUsers.Company.class.getName()));
			factory.setJpaPropertyMap(Map.of("jakarta.persistence.validation.mode", "none",
					MultiTenancySettings.MULTI_TENANT_IDENTIFIER_RESOLVER, new Resolver(),
					MultiTenancySettings.MULTI_TENANT_SCHEMA_MAPPER, (TenantSchemaMapper<String>) (name) -> name));
			return factory;
		}

		@Bean
		JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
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
