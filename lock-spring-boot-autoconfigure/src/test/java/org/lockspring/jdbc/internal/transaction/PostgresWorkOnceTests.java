package org.lockspring.jdbc.internal.transaction;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("slow")
@UsesServer("postgresql")
class PostgresWorkOnceTests extends WorkOnceContract {

	@Override
	DriverManagerDataSource freshDatabase() {
		PGSimpleDataSource database = PostgresServer.freshDatabase();
		return new DriverManagerDataSource(database.getUrl(), "postgres", "postgres");
	}

}
