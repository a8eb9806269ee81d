package org.lockspring.versions;

import java.sql.Connection;
import java.util.Map;
import java.util.UUID;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariProxyConnection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.jdbc.internal.FencedBean;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** An application that takes no lock uses its beans as it does without the starter. */
@Tag("extended")
@UsesServer("h2")
class DataSourceWithoutLocksTests {

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
				LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class));

	@Test
	void poolCanBeDerivedFromTheBean() {
		this.runner.withPropertyValues("spring.datasource.url=" + this.url).run((context) -> {
			DataSource derived = DataSourceBuilder.derivedFrom(context.getBean(DataSource.class)).build();
			try (HikariDataSource pool = (HikariDataSource) derived) {
				assertThat(pool).isExactlyInstanceOf(HikariDataSource.class);
				assertThat(pool.getJdbcUrl()).isEqualTo(this.url);
				assertThat(new JdbcTemplate(pool).queryForObject("SELECT 1", Integer.class)).isOne();
			}
		});
	}

	@Test
	void beanCanBeInACircularReference() {
		this.runner.withAllowCircularReferences(true)
			// It makes Spring enter the circle at the DataSource
			.withBean(Orders.class)
			.withBean(Circular.class, () -> new Circular(this.url + ";DB_CLOSE_DELAY=-1"))
			.withBean(Tenants.class)
			.run((context) -> {
				DataSource bean = context.getBean(DataSource.class);
				assertThat(bean).isInstanceOf(FencedBean.class).isSameAs(context.getBean(Tenants.class).dataSource);
				assertThat(context.getBean(Circular.class).tenants()).isSameAs(context.getBean(Tenants.class));
				new JdbcTemplate(bean).execute("SHUTDOWN");
			});
	}

	@Test
	void poolEvictsAConnectionOfItsRouter() {
		this.runner.withBean("pool", HikariDataSource.class, this::startedPool)
			.withUserConfiguration(Router.class)
			.run((context) -> {
				HikariDataSource pool = context.getBean(HikariDataSource.class);
				TransactionTemplate scope = new TransactionTemplate(new JdbcTransactionManager(pool));
				scope.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
				scope.executeWithoutResult((status) -> {
					pool.evictConnection(DataSourceUtils.getConnection(context.getBean(Router.class)));
					await().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
				});
			});
	}

	@Test
	void poolThatIsNoBeanEvictsAnUnwrappedConnection() {
		try (HikariDataSource pool = startedPool()) {
			this.runner.withBean(Router.class, () -> new Router(pool)).run((context) -> {
				try (Connection connection = context.getBean(Router.class).getConnection()) {
					pool.evictConnection(connection.unwrap(HikariProxyConnection.class));
					await().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
				}
			});
		}
	}

	/** Spring Boot registers only the gauges that have a value at startup. */
	@Test
	void poolThatItsConstructorStartsHasItsMetricsBeforeTheFirstConnection() {
		this.runner.withBean(DataSource.class, this::startedPool)
			.withBean(Gauge.class)
			.run((context) -> assertThat(context.getBean(Gauge.class).active).isZero());
	}

	@ParameterizedTest
	@ValueSource(strings = { "embedded", "always" })
	void singleConnectionStaysOpen(String initialize) {
		this.runner.withBean(DataSource.class, () -> new SingleConnectionDataSource(this.url, false))
			.withPropertyValues("lock.tables.initialize=" + initialize)
			.run((context) -> {
				DataSource bean = context.getBean(DataSource.class);
				JdbcTemplate jdbc = new JdbcTemplate(bean);
				jdbc.execute("CREATE TABLE item (id INT)");
				assertThat(jdbc.queryForList("SELECT id FROM item")).isEmpty();
				assertThat(jdbc.queryForList("SELECT * FROM lock_fence")).isEmpty();
				assertThat(bean.getConnection()).isSameAs(bean.getConnection());
			});
	}

	private HikariDataSource startedPool() {
		HikariConfig config = new HikariConfig();
		config.setJdbcUrl(this.url);
		return new HikariDataSource(config);
	}

	@Primary
	static class Router extends AbstractRoutingDataSource {

		Router(HikariDataSource pool) {
			setTargetDataSources(Map.of("tenant", pool));
		}

		@Override
		protected Object determineCurrentLookupKey() {
			return "tenant";
		}

	}

	static class Circular extends DriverManagerDataSource {

		@Autowired
		private Tenants tenants;

		Circular(String url) {
			super(url);
		}

		Tenants tenants() {
			return this.tenants;
		}

	}

	record Orders(DataSource dataSource) {
	}

	static class Gauge {

		private final Integer active;

		Gauge(DataSourcePoolMetadataProvider provider, DataSource dataSource) {
			this.active = provider.getDataSourcePoolMetadata(dataSource).getActive();
		}

	}

	static class Tenants {

		@Autowired
		private DataSource dataSource;

	}

}
