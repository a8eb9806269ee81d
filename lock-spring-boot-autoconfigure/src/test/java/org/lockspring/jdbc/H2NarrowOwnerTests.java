package org.lockspring.jdbc;

import java.util.UUID;

import javax.sql.DataSource;

import io.r2dbc.h2.H2ConnectionConfiguration;
import io.r2dbc.h2.H2ConnectionFactory;
import org.junit.jupiter.api.Test;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@UsesServer("h2")
class H2NarrowOwnerTests extends NarrowOwnerContract {

	@Override
	DataSource freshDatabase() {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
	}

	@Override
	String platform() {
		return "h2";
	}

	@Test
	void reactiveGuardStoresTheSameOwners() {
		String url = ((DriverManagerDataSource) this.database).getUrl();
		assertSharesClaimsWith(new H2ConnectionFactory(
				H2ConnectionConfiguration.builder().url(url.substring("jdbc:h2:".length())).build()));
	}

}
