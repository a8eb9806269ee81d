package org.lockspring.jdbc;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("slow")
@UsesServer("postgresql")
class PostgresBatchRecipeTests extends BatchRecipeContract {

	@Override
	DriverManagerDataSource freshDatabase() {
		return new DriverManagerDataSource(PostgresServer.freshDatabase().getUrl(), "postgres", "postgres");
	}

	@Override
	String platform() {
		return "postgresql";
	}

}
