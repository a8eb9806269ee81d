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
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbR2dbcTests extends FencedR2dbcTransactionContract {

	private String url;

	private ConnectionPool pool;

	@Override
	ConnectionFactory freshDatabase() {
		this.url = ((DriverManagerDataSource) MariaDbServer.freshDatabase()).getUrl()
			.replace("jdbc:", "r2dbc:")
			.replace("//", "//root@");
		this.pool = new ConnectionPool(ConnectionPoolConfiguration
			.builder(ConnectionFactories.get(this.url + "?sessionVariables=innodb_lock_wait_timeout=0"))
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
		return "mariadb";
	}

	@Test
	void otherDriverSharesTheRows() {
		R2dbcFencingGuard other = new R2dbcFencingGuard(ConnectionFactories.get(this.url.replace("mariadb", "mysql")),
				"memory", Duration.ofMinutes(1));
		other.claim("ü", new FencingToken(2, "a"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> new R2dbcFencingGuard(this.pool, "memory", Duration.ofMinutes(1)).claim("ü",
					new FencingToken(1, "b")));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> other.claim("ü", new FencingToken(2, "b")));
	}

}
