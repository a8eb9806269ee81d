package org.lockspring.r2dbc;

import java.time.Duration;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.UsesServer;
import org.springframework.r2dbc.core.DatabaseClient;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("slow")
@UsesServer("mysql")
class MySqlR2dbcTests extends FencedR2dbcTransactionContract {

	private String url;

	private ConnectionPool pool;

	@Override
	ConnectionFactory freshDatabase() {
		this.url = MySqlServer.freshDatabase().getUrl().replace("jdbc:", "r2dbc:").replace("//", "//root@");
		this.pool = new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(this.url))
			.initialSize(0)
			.maxSize(10)
			.build());
		return this.pool;
	}

	@AfterEach
	void close() {
		this.pool.dispose();
	}

	@Override
	String platform() {
		return "mysql";
	}

	/** MySQL cannot limit the wait of a claim to less than a second. */
	@Override
	void failIfClaimed(String resource) {
		DatabaseClient.create(this.pool)
			.sql("SELECT token FROM lock_fence WHERE resource = ? FOR UPDATE NOWAIT")
			.bind(0, resource)
			.then()
			.block();
	}

	@Test
	void otherDriverSharesTheRows() {
		R2dbcFencingGuard other = new R2dbcFencingGuard(ConnectionFactories.get(this.url.replace("mysql", "mariadb")),
				LockTables.DEFAULT, "memory", Duration.ofMinutes(1), Duration.ofDays(7));
		other.claim("ü", new FencingToken(2, "a"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> new R2dbcFencingGuard(this.pool, LockTables.DEFAULT, "memory", Duration.ofMinutes(1),
					Duration.ofDays(7))
				.claim("ü", new FencingToken(1, "b")));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> other.claim("ü", new FencingToken(2, "b")));
	}

}
