package org.lockspring.autoconfigure;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.autoconfigure.internal.check.RequiredTables;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.DeferredRelease;
import org.lockspring.transaction.internal.fence.TransactionFence;
import org.mockito.Mockito;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceInitializationAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

@UsesServer({ "h2", "postgresql" })
@ExtendWith(OutputCaptureExtension.class)
class LockFencingAutoConfigurationTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final ApplicationContextRunner locksOnly = new ApplicationContextRunner()
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory")
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockFencingAutoConfiguration.class));

	private final ApplicationContextRunner withTransactions = this.locksOnly.withConfiguration(AutoConfigurations.of(
			TransactionManagerCustomizationAutoConfiguration.class, TransactionAutoConfiguration.class,
			JdbcTemplateAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class));

	private final ApplicationContextRunner contextRunner = this.withTransactions
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceInitializationAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=" + h2());

	private static String h2() {
		return "jdbc:h2:mem:" + UUID.randomUUID();
	}

	private static void assertFenced(ApplicationContext context, JdbcTemplate jdbc) {
		LockTemplate locks = context.getBean(LockTemplate.class);
		TransactionTemplate transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
		jdbc.execute("DELETE FROM lock_fence");
		locks.execute(REQUEST, (lease) -> {
			jdbc.execute("DELETE FROM lock_fence");
			transaction.executeWithoutResult((status) -> assertThat(
					jdbc.queryForMap("SELECT token, owner, namespace FROM lock_fence WHERE resource = ?", lease.name()))
				.containsEntry("token", lease.fencingToken().value())
				.containsEntry("owner", lease.fencingToken().owner())
				.containsEntry("namespace", "memory"));
			return null;
		});
	}

	private static void assertFenced(ApplicationContext context) {
		assertFenced(context, context.getBean(JdbcTemplate.class));
	}

	private static void assertRuns(ApplicationContext context, LockRequest request) {
		String result = context.getBean(LockTemplate.class).execute(request, (lease) -> "ran");
		assertThat(result).isEqualTo("ran");
	}

	/** Check the tables as at startup, for an application with one locked method. */
	private static void checkTable(ApplicationContext context) {
		LockDefinitionValidator definitions = mock();
		given(definitions.methods(LockMode.CORRECTNESS)).willReturn(List.of("Job#run"));
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory(context);
		beans.registerSingleton("definitions", definitions);
		new RequiredTables(beans, context.getBean(LockTables.class)).check(new Mistakes());
	}

	@Test
	void everyTransactionOfAnEmbeddedDatabaseIsFenced(CapturedOutput output) {
		this.contextRunner.run((context) -> {
			assertFenced(context);
			assertThat(context.getBean(ConfigurableTransactionManager.class).getTransactionExecutionListeners())
				.containsOnlyOnce(context.getBean(TransactionFence.class));
		});
		assertThat(output).doesNotContain("not eligible for getting processed");
	}

	@Test
	void transactionsOfJpaAreFenced(CapturedOutput output) {
		this.contextRunner.withConfiguration(AutoConfigurations.of(HibernateJpaAutoConfiguration.class))
			.run((context) -> {
				assertThat(context.getBean(PlatformTransactionManager.class).getClass().getSimpleName())
					.isEqualTo("JpaTransactionManager");
				assertFenced(context);
			});
		assertThat(output).doesNotContain("not eligible for getting processed");
	}

	@Test
	void transactionsOfTheUsersOwnManagerAreFenced() {
		this.contextRunner.withUserConfiguration(OwnTransactionManager.class).run((context) -> {
			assertThat(context.getBean(PlatformTransactionManager.class)).isSameAs(context.getBean("own"));
			assertFenced(context);
		});
	}

	@Test
	void withoutADataSourceNothingIsGuarded() {
		this.locksOnly.run((context) -> {
			assertThat(context).hasNotFailed().doesNotHaveBean(FencingGuard.class).hasSingleBean(DeferredRelease.class);
			assertRuns(context, REQUEST);
		});
	}

	@Test
	void jdbcMayBeAbsent() {
		this.locksOnly
			.withClassLoader(
					new FilteredClassLoader("org.springframework.jdbc", "org.springframework.boot.jdbc", "com.zaxxer"))
			.run((context) -> {
				assertThat(context).hasNotFailed().doesNotHaveBean(FencingGuard.class);
				assertRuns(context, REQUEST);
			});
	}

	@Test
	void transactionsMayBeAbsent() {
		this.locksOnly
			.withClassLoader(new FilteredClassLoader("org.springframework.transaction", "org.springframework.dao",
					"org.springframework.jdbc", "org.springframework.boot.jdbc", "org.springframework.data"))
			.run((context) -> {
				assertThat(context).hasNotFailed().doesNotHaveBean("distributedLockTransactionFence");
				assertRuns(context, REQUEST);
			});
	}

	@Test
	void severalDataSourcesWithoutAPrimaryOneAreNotGuarded() {
		this.withTransactions.withUserConfiguration(TwoDataSources.class, FirstTransactionManager.class)
			.run((context) -> {
				assertThat(context).hasNotFailed().doesNotHaveBean(FencingGuard.class);
				TransactionTemplate transaction = new TransactionTemplate(
						context.getBean(PlatformTransactionManager.class));
				JdbcTemplate jdbc = new JdbcTemplate(
						((DataSourceTransactionManager) transaction.getTransactionManager()).getDataSource());
				jdbc.execute("CREATE TABLE unguarded (id INT)");
				assertThatExceptionOfType(InvalidLockDefinitionException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class)
						.execute(REQUEST,
								(lease) -> transaction
									.execute((status) -> jdbc.update("INSERT INTO unguarded VALUES (1)"))))
					.withMessageContainingAll("no fencing guard watches its data", "lock.fencing.jdbc.data-source")
					.withMessageNotContainingAny("MongoDB", "JTA");
			});
	}

	@Test
	void propertyNamesTheGuardedDataSource() {
		this.withTransactions.withUserConfiguration(TwoDataSources.class, FirstTransactionManager.class)
			.withPropertyValues("lock.fencing.jdbc.data-source=first")
			.run((context) -> assertFenced(context, new JdbcTemplate(context.getBean("first", DataSource.class))));
	}

	@Test
	void propertyThatNamesNoDataSourceFailsTheStart() {
		this.contextRunner.withPropertyValues("lock.fencing.jdbc.data-source=frist")
			.run((context) -> assertThat(context).getFailure().rootCause().hasMessageContaining("frist"));
	}

	@Test
	void lostCounterIsRepairedOnRequest() {
		this.contextRunner.withPropertyValues("lock.fencing.heal=true").run((context) -> {
			assertRuns(context, REQUEST);
			JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
			jdbc.update("UPDATE lock_fence SET token = token * 2");
			long ahead = jdbc.queryForObject("SELECT token FROM lock_fence", Long.class);
			assertRuns(context, REQUEST);
			assertThat(jdbc.queryForObject("SELECT token FROM lock_fence", Long.class)).isGreaterThan(ahead);
		});
	}

	@Test
	void usersOwnGuardTakesTheirPlace() {
		this.contextRunner.withUserConfiguration(OwnGuard.class).run((context) -> {
			assertThat(context).hasSingleBean(FencingGuard.class).doesNotHaveBean(JdbcFencingGuard.class);
			context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> null);
			assertThat(context.getBean(OwnGuard.class).claims).hasSize(1);
		});
	}

	@Test
	void claimOnAcquireCanBeLeftOut() {
		this.contextRunner.withUserConfiguration(OwnGuard.class)
			.withPropertyValues("lock.fencing.claim-on-acquire=false")
			.run((context) -> {
				context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> null);
				assertThat(context.getBean(OwnGuard.class).claims).isEmpty();
			});
	}

	@Test
	void claimTimeoutOfZeroFailsTheStart() {
		this.contextRunner.withPropertyValues("lock.fencing.claim-timeout=0s")
			.run((context) -> assertThat(context).getFailure()
				.rootCause()
				.isInstanceOf(InvalidLockDefinitionException.class)
				.hasMessageContaining("lock.fencing.claim-timeout"));
	}

	@Test
	void guardWaitsForEveryDatabaseInitializer() {
		this.contextRunner.run((context) -> {
			ConfigurableListableBeanFactory beans = (ConfigurableListableBeanFactory) context
				.getAutowireCapableBeanFactory();
			assertThat(beans.getBeanDefinition("distributedLockJdbcFencingGuard").getDependsOn()).contains(
					"distributedLockFenceDataSourceScriptDatabaseInitializer", "dataSourceScriptDatabaseInitializer");
		});
	}

	@Test
	void databaseInitializerMayNeedATransactionManager() {
		this.contextRunner.withUserConfiguration(InitializerWithTransactions.class)
			.run((context) -> assertFenced(context));
	}

	@Test
	void tableIsNotCreatedInADatabaseThatIsNotEmbedded(@TempDir Path directory) {
		this.contextRunner.withPropertyValues("spring.datasource.url=jdbc:h2:file:" + directory.resolve("db"))
			.run((context) -> {
				assertThat(context).hasNotFailed();
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> null))
					.withMessageContaining("CREATE TABLE");
			});
	}

	@Test
	void tableIsCreatedOnRequest() {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		for (int start = 0; start < 2; start++) {
			this.contextRunner
				.withPropertyValues("spring.datasource.url=" + database.getUrl(), "spring.datasource.username=postgres",
						"spring.datasource.password=postgres", "lock.tables.initialize=always")
				.run((context) -> assertFenced(context));
		}
	}

	@ParameterizedTest
	@CsvSource({ "true, 1", "yes, 1", "ON, 1", "1, 1", "'', 1", "false, 0", "no, 0", "0, 0" })
	void guardIsOffOnlyIfThePropertyIsFalse(String value, int guards) {
		this.contextRunner.withPropertyValues("lock.fencing.jdbc.enabled=" + value)
			.run((context) -> assertThat(context.getBeansOfType(JdbcFencingGuard.class)).hasSize(guards));
	}

	@Test
	void missingTableFailsTheCheckWithItsStatement() {
		this.contextRunner.withPropertyValues("lock.tables.initialize=never").run((context) -> {
			assertThat(context).hasNotFailed();
			assertRuns(context, LockRequest.of("k"));
			assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> checkTable(context))
				.satisfies((ex) -> {
					assertThat(ex.getSubject() + ex.getProblem()).contains("Job#run", "lock_fence");
					assertThat(ex.getRemedy()).contains("lock.tables.initialize=always");
					String statement = ex.getRemedy().split("or run:\n|\n\n")[1];
					assertThat(statement).startsWith("CREATE TABLE IF NOT EXISTS lock_fence");
					context.getBean(JdbcTemplate.class).execute(statement);
				});
			checkTable(context);
			assertFenced(context);
		});
	}

	@Test
	void databaseThatDoesNotAnswerStopsNeitherTheStartNorTheCheck() {
		this.contextRunner
			.withPropertyValues("spring.datasource.url=jdbc:postgresql://127.0.0.1:1/nowhere",
					"spring.datasource.hikari.connection-timeout=250", "spring.sql.init.mode=never")
			.run((context) -> {
				assertThat(context).hasNotFailed();
				checkTable(context);
				assertRuns(context, LockRequest.of("k"));
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> null))
					.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
			});
	}

	@Test
	void databaseWithoutAScriptDoesNotStopTheStart() throws SQLException {
		DataSource database = Mockito.mock(DataSource.class, Mockito.RETURNS_DEEP_STUBS);
		Mockito.when(database.getConnection().getMetaData().getDatabaseProductName()).thenReturn("Informix");
		Mockito.when(database.getConnection().getMetaData().getDatabaseProductVersion()).thenReturn("14.10");
		this.contextRunner.withBean(DataSource.class, () -> database)
			.withPropertyValues("lock.tables.initialize=always")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Configuration(proxyBeanMethods = false)
	static class OwnTransactionManager {

		@Bean
		JdbcTransactionManager own(DataSource dataSource) {
			JdbcTransactionManager manager = new JdbcTransactionManager(dataSource);
			manager.setTransactionExecutionListeners(List.of());
			return manager;
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class TwoDataSources {

		@Bean
		DataSource first() {
			return new DriverManagerDataSource(h2() + ";DB_CLOSE_DELAY=-1");
		}

		@Bean
		DataSource second() {
			return new DriverManagerDataSource(h2() + ";DB_CLOSE_DELAY=-1");
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class FirstTransactionManager {

		@Bean
		JdbcTransactionManager transactionManager(DataSource first) {
			return new JdbcTransactionManager(first);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OwnGuard {

		private final List<String> claims = new CopyOnWriteArrayList<>();

		@Bean
		FencingGuard ownGuard() {
			return (resource, token) -> this.claims.add(resource);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class InitializerWithTransactions {

		@Bean
		DataSourceScriptDatabaseInitializer needsTransactions(DataSource dataSource,
				PlatformTransactionManager transactionManager) {
			new TransactionTemplate(transactionManager).executeWithoutResult(
					(status) -> new JdbcTemplate(dataSource).execute("CREATE TABLE IF NOT EXISTS migrated (id INT)"));
			return new DataSourceScriptDatabaseInitializer(dataSource, new DatabaseInitializationSettings());
		}

	}

}
