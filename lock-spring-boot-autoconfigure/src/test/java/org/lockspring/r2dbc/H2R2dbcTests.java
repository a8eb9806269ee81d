package org.lockspring.r2dbc;

import java.util.UUID;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;

@Tag("extended")
@UsesServer("h2")
class H2R2dbcTests extends FencedR2dbcTransactionContract {

	@Override
	ConnectionFactory freshDatabase() {
		return ConnectionFactories
			.get("r2dbc:h2:mem:///" + UUID.randomUUID() + "?options=DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=1");
	}

	@Override
	String platform() {
		return "h2";
	}

}
