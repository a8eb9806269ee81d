package org.lockspring.outage;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

@Tag("slow")
class SilentDatabaseTests {

	abstract static class Sql extends SilentConnectionContract {

		final DriverManagerDataSource database;

		Sql(DriverManagerDataSource database, String settings) {
			this.database = database;
			database.setUrl(database.getUrl() + settings);
		}

		@Override
		ConfigurableApplicationContext instance() {
			return instance("5s");
		}

		/** With TLS, one call takes more than two timeouts. */
		@Override
		int allowedFailures() {
			return 1;
		}

		ConfigurableApplicationContext instance(String timeout) {
			return start(this.database, relay(address(this.database).getPort()), timeout);
		}

		/**
		 * A frozen server still accepts connections, and HikariCP opens one at a time.
		 */
		@Test
		void loginThatGetsNoResponseDoesNotBlockThePool() {
			LockTemplate locks = instance("2s").getBean(LockTemplate.class);
			recover(locks);
			FaultProxy relay = this.relays.values().iterator().next();
			closeAtTheEnd(relay::heal);
			relay.blackhole();
			relay.cutAll();
			await().untilAsserted(
					() -> assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(locks))
						.withMessageContaining(
								this.database.getUrl().contains("postgresql") ? "loginTimeout" : "connect timeout"));
			await().until(() -> relay.connections() > 0);
			relay.silence();
			assertThat(recover(locks)).isLessThanOrEqualTo(3);
		}

	}

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Sql {

		Postgres() {
			// Without TLS, the driver has no timeout of its own for a login
			super(SqlServers.freshDatabase("postgresql", "lock"), "?sslmode=disable");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Sql {

		private static InnoDbServer server;

		MySql() {
			super(SqlServers.withTables(server.freshDatabase(), "mysql", "lock"), "?sslMode=REQUIRED");
		}

		/** With TLS, closing a connection waits for a response too. */
		@BeforeAll
		static void startWithTls() {
			server = MySqlServer.start("--auto-generate-certs=ON", "--tls-version=TLSv1.3");
		}

		@AfterAll
		static void stop() {
			server.close();
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Sql {

		MariaDb() {
			super(SqlServers.freshDatabase("mariadb", "lock"), "");
		}

	}

}
