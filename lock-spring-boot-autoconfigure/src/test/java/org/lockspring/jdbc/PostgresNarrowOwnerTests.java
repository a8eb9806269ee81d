package org.lockspring.jdbc;

import javax.sql.DataSource;

import io.r2dbc.spi.ConnectionFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("slow")
@UsesServer("postgresql")
class PostgresNarrowOwnerTests extends NarrowOwnerContract {

	@Override
	DataSource freshDatabase() {
		return PostgresServer.freshDatabase();
	}

	@Override
	String platform() {
		return "postgresql";
	}

	@Test
	void reactiveGuardStoresTheSameOwners() {
		assertSharesClaimsWith(ConnectionFactories.get("r2dbc:postgresql://postgres:postgres@127.0.0.1:%d/%s"
			.formatted(PostgresServer.port(), ((PGSimpleDataSource) this.database).getDatabaseName())));
	}

}
