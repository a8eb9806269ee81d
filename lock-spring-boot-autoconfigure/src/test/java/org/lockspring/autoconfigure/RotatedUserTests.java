package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.Properties;
import java.util.UUID;
import java.util.function.Consumer;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The application changes its database user under a lock, and the old one is dropped. */
@Tag("slow")
@UsesServer("postgresql")
class RotatedUserTests {

	/** The password of each user is its name. */
	private final String old = "old" + UUID.randomUUID().toString().substring(0, 8);

	private final String next = this.old.replace("old", "next");

	private final HikariDataSource pool = new HikariDataSource();

	@Test
	void throughTheMBeanTheOldConnectionsCloseBeforeTheyFail() {
		Database database = postgres();
		assertSurvives(database, hikari(database), (lease) -> {
			this.pool.getHikariConfigMXBean().setUsername(this.next);
			this.pool.getHikariConfigMXBean().setPassword(this.next);
			await().untilAsserted(() -> {
				this.pool.getHikariPoolMXBean().softEvictConnections();
				lease.extend(LongTtl.VALUE);
				assertThat(
						database.admin().queryForList("SELECT pid FROM pg_stat_activity WHERE usename = ?", this.old))
					.isEmpty();
			});
		});
	}

	@Test
	void withSetCredentials() {
		Database database = postgres();
		assertSurvives(database, hikari(database),
				(lease) -> this.pool.setCredentials(Credentials.of(this.next, this.next)));
	}

	@Test
	void withACredentialsProvider() {
		Database database = postgres();
		Vault vault = new Vault(this.pool, this.old);
		assertSurvives(database, hikari(database), (lease) -> vault.user = this.next);
	}

	@Test
	void inTheDataSourceBehindThePool() {
		assertSurvivesBehindThePool(postgres());
	}

	@Test
	void inDruid() {
		Database database = postgres();
		DruidDataSource druid = new DruidDataSource();
		druid.setUrl(database.url());
		druid.setUsername(this.old);
		druid.setPassword(this.old);
		assertSurvives(database, druid, (lease) -> {
			Properties login = new Properties();
			login.setProperty("druid.username", this.next);
			login.setProperty("druid.password", this.next);
			druid.configFromProperties(login);
		});
	}

	@Test
	@UsesServer("mysql")
	void onMySqlWithARenewalBetweenNameAndPassword() {
		Database database = mySql();
		assertSurvives(database, hikari(database), (lease) -> {
			this.pool.setUsername(this.next);
			lease.extend(LongTtl.VALUE);
			this.pool.setPassword(this.next);
		});
	}

	@Test
	@UsesServer("mysql")
	void onMySqlInTheDataSourceBehindThePool() {
		assertSurvivesBehindThePool(mySql());
	}

	@Test
	void userWithoutRightsGetsTheAdviceToGrantThem() {
		Database database = postgres();
		application(hikari(database)).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			database.admin().execute("REVOKE ALL ON lock_entry FROM " + this.old);
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> locks.isLocked("job"))
				.withMessageContaining("Grant SELECT")
				.withMessageNotContaining("CREATE TABLE");
			// PostgreSQL now says that the table does not exist
			database.admin().execute("REVOKE ALL ON SCHEMA public FROM " + this.old);
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> locks.isLocked("job"))
				.withMessageContaining("may use it and its schema");
		});
	}

	private void assertSurvivesBehindThePool(Database database) {
		DriverManagerDataSource driver = new DriverManagerDataSource(database.url(), this.old, this.old);
		this.pool.setDataSource(driver);
		this.pool.setMinimumIdle(0);
		assertSurvives(database, this.pool, (lease) -> {
			driver.setUsername(this.next);
			driver.setPassword(this.next);
		});
	}

	private void assertSurvives(Database database, DataSource dataSource, Consumer<LockLease> rotation) {
		application(dataSource).run((context) -> {
			new JdbcTemplate(dataSource).execute("SELECT 1");
			LockTemplate locks = context.getBean(LockTemplate.class);
			try (LockLease lease = locks.acquire(LockRequest.of("job"))) {
				rotation.accept(lease);
				database.admin().execute(database.dropUser().formatted(this.old));

				lease.extend(LongTtl.VALUE);
				locks.acquire(LockRequest.of("other").withWaitTime(Duration.ZERO)).release();
				assertThat(lease.isValid()).isTrue();
			}
			assertThat(database.admin().queryForList("SELECT name FROM lock_entry WHERE expires_at > 0")).isEmpty();
		});
	}

	private static ApplicationContextRunner application(DataSource dataSource) {
		return new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY, "lock.efficiency.backend=jdbc", "lock.jdbc.timeout=30s")
			.withBean(DataSource.class, () -> dataSource);
	}

	private DataSource hikari(Database database) {
		this.pool.setJdbcUrl(database.url());
		this.pool.setUsername(this.old);
		this.pool.setPassword(this.old);
		this.pool.setMinimumIdle(0);
		return this.pool;
	}

	private Database postgres() {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		JdbcTemplate admin = prepare(database, "postgresql", "CREATE USER %1$s PASSWORD '%1$s'",
				"GRANT USAGE ON SCHEMA public TO %s", "GRANT ALL ON lock_entry TO %s");
		admin.execute("REVOKE ALL ON SCHEMA public FROM PUBLIC");
		return new Database(admin,
				"jdbc:postgresql://127.0.0.1:" + PostgresServer.port() + "/" + database.getDatabaseName(),
				"DROP OWNED BY %1$s; DROP USER %1$s");
	}

	private Database mySql() {
		DriverManagerDataSource database = MySqlServer.freshDatabase();
		return new Database(
				prepare(database, "mysql", "CREATE USER %1$s IDENTIFIED BY '%1$s'", "GRANT ALL ON lock_entry TO %s"),
				database.getUrl() + "?allowPublicKeyRetrieval=true", "DROP USER %s");
	}

	private JdbcTemplate prepare(DataSource database, String platform, String... forEachUser) {
		new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-lock-" + platform + ".sql"))
			.execute(database);
		JdbcTemplate admin = new JdbcTemplate(database);
		for (String sql : forEachUser) {
			admin.execute(sql.formatted(this.old));
			admin.execute(sql.formatted(this.next));
		}
		return admin;
	}

	/** A class of its own, so that the other tests load with HikariCP 5. */
	private static final class Vault {

		private volatile String user;

		Vault(HikariDataSource pool, String user) {
			this.user = user;
			pool.setCredentialsProvider(() -> Credentials.of(this.user, this.user));
		}

	}

	private record Database(JdbcTemplate admin, String url, String dropUser) {
	}

}
