package org.lockspring.composition;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;

import com.alibaba.druid.filter.FilterAdapter;
import com.alibaba.druid.filter.FilterChain;
import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.pool.DruidPooledConnection;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The backend 'jdbc' needs no connection of a Druid pool, unless that may route. */
@UsesServer("h2")
class DruidPoolTests {

	private final DriverManagerDataSource database = ThreadDataSources.database("lock", "fence");

	private final DruidDataSource druid = new DruidDataSource();

	@BeforeEach
	void createSchema() {
		new JdbcTemplate(this.database).execute("CREATE SCHEMA north; SET SCHEMA north; "
				+ "RUNSCRIPT FROM 'classpath:org/lockspring/jdbc/schema-lock-h2.sql'");
		this.druid.setUrl(this.database.getUrl());
		this.druid.setValidationQuery("SELECT 1");
		this.druid.setMaxActive(2);
		this.druid.setMaxWait(10_000);
	}

	@Test
	void fullPoolKeepsNoLockFromItsSchema() throws SQLException {
		this.druid.setFilters("stat");
		this.druid.setDefaultAutoCommit(false);
		this.druid.setConnectionInitSqls(List.of("SET SCHEMA north"));
		application().run((context) -> {
			try (Connection first = this.druid.getConnection(); Connection second = this.druid.getConnection()) {
				assertLocksInTheNorth(context);
			}
		});
	}

	@Test
	void filterOfTheApplicationStillChoosesTheTenant() {
		this.druid.setProxyFilters(List.of(new FilterAdapter() {

			@Override
			public DruidPooledConnection dataSource_getConnection(FilterChain chain, DruidDataSource pool, long wait)
					throws SQLException {
				DruidPooledConnection connection = super.dataSource_getConnection(chain, pool, wait);
				connection.setSchema(Objects.requireNonNullElse(ThreadDataSources.tenant(), "PUBLIC"));
				return connection;
			}

		}));
		application().withPropertyValues("lock.intended.shared-pool=jdbc").run(this::assertLocksInTheNorth);
	}

	private void assertLocksInTheNorth(BeanFactory context) {
		LockLease lease = ThreadDataSources.as("NORTH",
				() -> context.getBean(LockTemplate.class).acquireDetached(LockRequest.of("job")));
		assertThat(expiry()).isPositive();
		lease.release();
		assertThat(expiry()).isZero();
	}

	private long expiry() {
		return new JdbcTemplate(this.database).queryForObject("SELECT expires_at FROM north.lock_entry", Long.class);
	}

	private ApplicationContextRunner application() {
		return Wallets.application("jdbc")
			.withBean(DruidDataSource.class, () -> this.druid)
			.withPropertyValues("lock.efficiency.backend=jdbc", "lock.on-mistake=fail", "lock.jdbc.timeout=1m");
	}

}
