package org.lockspring.autoconfigure;

import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.actuate.LockHealthIndicator;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;
import org.mockito.Mockito;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/** An application with one database for each tenant, and none without a tenant. */
@Tag("extended")
@UsesServer("h2")
class RoutingDataSourceTests {

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class,
				TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class, LockActuatorAutoConfiguration.class));

	@ParameterizedTest
	@CsvSource({ "jdbc, never, false, false", "jdbc, embedded, true, true", "memory, embedded, false, true",
			"memory, never, true, false", "transaction, embedded, false, false", "transaction, never, true, true" })
	void startsAndLocksForATenant(String backend, String initialize, boolean strict, boolean lazy) {
		Tenants tenants = new Tenants(strict);
		runner(backend, initialize)
			.withBean(DataSource.class, () -> lazy ? new LazyConnectionDataSourceProxy(tenants) : tenants)
			.withBean(Job.class)
			.withPropertyValues("lock.correctness.unmet-assumptions=fail")
			.run((context) -> {
				assertThat(context).hasNotFailed();
				assertThat(context.getBean(LockHealthIndicator.class).health().getStatus()).isEqualTo(Status.UP);
				tenants.current = "a";
				assertThat(context.getBean(Job.class).holds()).isTrue();
			});
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void neverOpensNoConnection(String backend) throws SQLException {
		DataSource database = Mockito.mock();
		runner(backend, "never").withPropertyValues("lock.intended.shared-pool=jdbc")
			.withBean(DataSource.class, () -> database)
			.run((context) -> assertThat(context).hasNotFailed());
		Mockito.verify(database, Mockito.never()).getConnection();
	}

	private ApplicationContextRunner runner(String backend, String initialize) {
		return this.contextRunner.withPropertyValues("lock.correctness.backend=" + backend,
				"lock.tables.initialize=" + initialize);
	}

	static class Job {

		@Transactional
		@DistributedLock(key = "job", mode = LockMode.CORRECTNESS, once = "forever")
		public boolean holds() {
			return CurrentLock.isHeld("job");
		}

	}

	static final class Tenants extends AbstractRoutingDataSource {

		/** Whether the application throws its own exception if there is no tenant. */
		private final boolean strict;

		volatile String current;

		Tenants(boolean strict) {
			this.strict = strict;
			setTargetDataSources(Map.of("a",
					new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
						.generateUniqueName(true)
						.addScripts("org/lockspring/jdbc/schema-lock-h2.sql", "org/lockspring/jdbc/schema-fence-h2.sql",
								"org/lockspring/jdbc/schema-run-h2.sql")
						.build()));
			initialize();
		}

		@Override
		protected Object determineCurrentLookupKey() {
			return this.strict ? Objects.requireNonNull(this.current, "no tenant") : this.current;
		}

	}

}
