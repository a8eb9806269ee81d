package org.lockspring.jdbc;

import java.util.UUID;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("extended")
@UsesServer("h2")
class H2BatchRecipeTests extends BatchRecipeContract {

	@Override
	DriverManagerDataSource freshDatabase() {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", "sa", "");
	}

	@Override
	String platform() {
		return "h2";
	}

}
