package org.lockspring.autoconfigure.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

import com.mysql.cj.conf.PropertyKey;
import com.mysql.cj.jdbc.JdbcConnection;
import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("slow")
@UsesServer("mysql")
class MySqlStatementCacheTests {

	@ParameterizedTest
	@CsvSource({ "'', true", "?cachePrepStmts=false, false", "?useServerPrepStmts=true, false" })
	void onlyTheCopyCachesAndTheApplicationsChoiceWins(String parameters, boolean expected) throws SQLException {
		try (HikariDataSource application = new HikariDataSource()) {
			application.setJdbcUrl(MySqlServer.freshDatabase().getUrl() + parameters);
			application.setUsername("root");
			try (DerivedPool copy = new DerivedPool(application, "locks", Duration.ofSeconds(30), () -> false);
					Connection own = copy.getConnection();
					Connection other = application.getConnection()) {
				assertThat(caches(own)).isEqualTo(expected);
				assertThat(caches(other)).isFalse();
				assertThat(own.getMetaData().getURL()).isEqualTo(other.getMetaData().getURL());
			}
		}
	}

	private static boolean caches(Connection connection) throws SQLException {
		return connection.unwrap(JdbcConnection.class)
			.getPropertySet()
			.getBooleanProperty(PropertyKey.cachePrepStmts)
			.getValue();
	}

}
