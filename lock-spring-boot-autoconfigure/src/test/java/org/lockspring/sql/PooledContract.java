package org.lockspring.sql;

import java.util.UUID;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInstance;
import org.lockspring.sql.contract.SqlDialectContract;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Runs the published contract with the smallest pool that it allows. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class PooledContract extends SqlDialectContract {

	private final HikariDataSource pool = new HikariDataSource();

	abstract DataSource database();

	static DataSource h2(String settings) {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + settings);
	}

	static DataSource hsqldb(String settings) {
		return new DriverManagerDataSource("jdbc:hsqldb:mem:" + UUID.randomUUID() + ";shutdown=true" + settings, "SA",
				"");
	}

	@Override
	protected DataSource dataSource() {
		if (this.pool.getDataSource() == null) {
			this.pool.setDataSource(database());
			this.pool.setMaximumPoolSize(5);
		}
		return this.pool;
	}

	@AfterAll
	void closePool() {
		this.pool.close();
	}

}
