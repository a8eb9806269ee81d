package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("slow")
@UsesServer("mysql")
class MySqlLockFaultTests extends JdbcLockFaultContract {

	private final DriverManagerDataSource database = MySqlServer.freshDatabase();

	@Override
	int port() {
		return MySqlServer.port();
	}

	@Override
	DataSource database(int port) {
		return new DriverManagerDataSource(this.database.getUrl().replace(":" + port() + "/", ":" + port + "/"), "root",
				"");
	}

	@Override
	String platform() {
		return "mysql";
	}

	@Override
	void pause() {
		MySqlServer.pause();
	}

	@Override
	void resume() {
		MySqlServer.resume();
	}

	@Override
	void crash() {
		MySqlServer.crash();
	}

}
