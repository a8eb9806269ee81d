package org.lockspring.autoconfigure.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.postgresql.Driver;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("extended")
@UsesServer("postgresql")
class PostgreSqlLoginsTests {

	@ParameterizedTest
	@CsvSource({ "1, '', , 5, 10", "1, '', , 40, 40", "2, '', , 5, 20", "2, ?connectTimeout=30, , 5, 60",
			"1, ?loginTimeout=0, , 5, 0", "1, '', 90, 5, 90" })
	void onlyTheCopyGetsALimitAndTheApplicationsValueWins(int hosts, String parameters, String property, int timeout,
			String expected) throws SQLException {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		String host = database.getServerNames()[0] + ":" + database.getPortNumbers()[0];
		String url = "jdbc:postgresql://" + (host + ",").repeat(hosts - 1) + host + "/" + database.getDatabaseName()
				+ parameters;
		try (HikariDataSource application = new HikariDataSource()) {
			application.setJdbcUrl(url);
			application.setUsername(database.getUser());
			if (property != null) {
				application.addDataSourceProperty("loginTimeout", property);
			}
			try (DerivedPool copy = new DerivedPool(application, "locks", Duration.ofSeconds(timeout), () -> false);
					Connection connection = copy.getConnection()) {
				assertThat(loginTimeout(copy, url)).isEqualTo(expected);
				assertThat(connection.getMetaData().getURL()).isEqualTo(url);
			}
			assertThat(application.getDataSourceProperties().get("loginTimeout")).isEqualTo(property);
		}
	}

	/** Return the value as the driver resolves it. A connection does not keep it. */
	private static String loginTimeout(DerivedPool copy, String url) {
		HikariDataSource pool = (HikariDataSource) ReflectionTestUtils.getField(copy, "pool");
		Properties given = (pool.getDataSource() != null)
				? (Properties) ReflectionTestUtils.getField(pool.getDataSource(), "driverProperties")
				: pool.getDataSourceProperties();
		return Driver.parseURL(url, given).getProperty("loginTimeout");
	}

}
