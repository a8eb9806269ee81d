package org.lockspring.laws;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.h2.H2ConnectionConfiguration;
import io.r2dbc.h2.H2ConnectionFactory;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.postgresql.PostgresqlConnectionConfiguration;
import io.r2dbc.postgresql.PostgresqlConnectionFactory;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.autoconfigure.LockR2dbcAutoConfiguration;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.PostgresServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** A database with a counter, which instances share through JDBC or R2DBC. */
final class ReactiveDatabase implements AutoCloseable {

	private final String platform;

	private final List<String> properties;

	private final SingleConnectionDataSource connection;

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	private final List<ConnectionPool> pools = new ArrayList<>();

	ReactiveDatabase(Database database) {
		this(database.name().toLowerCase(Locale.ROOT), database.create());
	}

	/** Use an empty MySQL or MariaDB database, with the R2DBC driver of its JDBC URL. */
	ReactiveDatabase(DriverManagerDataSource empty) {
		this(empty.getUrl().startsWith("jdbc:mysql:") ? "mysql" : "mariadb",
				List.of("spring.datasource.url=" + empty.getUrl(), "spring.datasource.username=" + empty.getUsername(),
						"spring.datasource.password=", LongTtl.PROPERTY, "lock.tables.initialize=always"));
	}

	private ReactiveDatabase(String platform, List<String> properties) {
		this.platform = platform;
		this.properties = properties;
		this.connection = new SingleConnectionDataSource(property("url"), property("username"), property("password"),
				true);
		new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-fence-" + platform + ".sql"))
			.execute(this.connection);
		jdbc().execute("CREATE TABLE counter (id VARCHAR(40) PRIMARY KEY, amount BIGINT)");
	}

	private String property(String name) {
		String prefix = "spring.datasource." + name + "=";
		return this.properties.stream()
			.filter((property) -> property.startsWith(prefix))
			.findFirst()
			.orElseThrow()
			.substring(prefix.length());
	}

	String platform() {
		return this.platform;
	}

	boolean isInnoDb() {
		return this.platform.equals("mysql") || this.platform.equals("mariadb");
	}

	JdbcTemplate jdbc() {
		return new JdbcTemplate(this.connection);
	}

	/** Insert a counter, and return its id. */
	String newCounter() {
		String id = UUID.randomUUID().toString();
		jdbc().update("INSERT INTO counter VALUES (?, 0)", id);
		return id;
	}

	long amount(String id) {
		return jdbc().queryForObject("SELECT amount FROM counter WHERE id = ?", Long.class, id);
	}

	/**
	 * Create a connection pool.
	 * @param waits whether a statement waits for a locked row, or fails. MySQL waits 1 s
	 */
	ConnectionPool pool(int size, boolean waits) {
		String url = property("url");
		ConnectionFactory connections = isInnoDb() ? innoDb(url, waits)
				: url.startsWith("jdbc:h2:")
						? new H2ConnectionFactory(H2ConnectionConfiguration.builder()
							.url(url.substring("jdbc:h2:".length()))
							.option("LOCK_TIMEOUT=" + (waits ? 30_000 : 1))
							.username(property("username"))
							.password("")
							.build())
						: new PostgresqlConnectionFactory(PostgresqlConnectionConfiguration.builder()
							.host("127.0.0.1")
							.port(PostgresServer.port())
							.database(url.substring(url.lastIndexOf('/') + 1))
							.username(property("username"))
							.password(property("password"))
							.options(Map.of("lock_timeout", waits ? "0" : "1"))
							.build());
		ConnectionPool pool = new ConnectionPool(
				ConnectionPoolConfiguration.builder(connections).initialSize(0).maxSize(size).build());
		this.pools.add(pool);
		return pool;
	}

	private ConnectionFactory innoDb(String url, boolean waits) {
		return ConnectionFactories.get(url.replace("jdbc:", "r2dbc:").replace("//", "//" + property("username") + "@")
				+ "?sessionVariables=innodb_lock_wait_timeout=" + (waits ? 40 : 0));
	}

	private HikariDataSource dataSource() {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(property("url"));
		pool.setUsername(property("username"));
		pool.setPassword(property("password"));
		pool.setMinimumIdle(1);
		return pool;
	}

	/**
	 * Create a pool whose statements fail for a locked row. A guard cannot share the
	 * connection of {@link #jdbc()}, because its cleanup starts at a random time, on
	 * another thread.
	 */
	HikariDataSource dataSourceWithoutWaiting() {
		HikariDataSource pool = dataSource();
		pool.setConnectionInitSql(Database.valueOf(this.platform.toUpperCase(Locale.ROOT)).noWait);
		return pool;
	}

	/** Start an instance, which is closed with the database. */
	ConfigurableApplicationContext start(Consumer<AnnotationConfigApplicationContext> beans,
			List<Class<?>> autoConfigurations, String... properties) {
		AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
		TestPropertyValues.of(this.properties).and("lock.namespace=laws").and(properties).applyTo(context);
		beans.accept(context);
		if (autoConfigurations.contains(DataSourceTransactionManagerAutoConfiguration.class)) {
			// Spring Boot configures no data source beside a connection factory
			context.registerBean(HikariDataSource.class, this::dataSource);
		}
		context.register(Configurations.getClasses(AutoConfigurations.of(autoConfigurations.toArray(Class<?>[]::new)),
				AutoConfigurations.of(LockAutoConfiguration.class, LocalLockAutoConfiguration.class,
						LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
						LockHttpAutoConfiguration.class, LockR2dbcAutoConfiguration.class,
						TransactionAutoConfiguration.class)));
		context.refresh();
		this.instances.add(context);
		return context;
	}

	@Override
	public void close() {
		this.instances.forEach(ConfigurableApplicationContext::close);
		this.pools.forEach(ConnectionPool::dispose);
		this.connection.destroy();
	}

}
