package org.lockspring.outage;

import java.util.List;
import java.util.function.Consumer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/** The copy of the pool meets a server that refuses its writes, or its connections. */
@Tag("slow")
class PoolCopyTests extends OutageFixture {

	@Test
	@UsesServer("postgresql")
	void leavesReadOnlySessionsOfPostgres() {
		DriverManagerDataSource database = SqlServers.freshDatabase("postgresql", "lock");
		JdbcTemplate admin = new JdbcTemplate(SqlServers.freshDatabase("postgresql"));
		String setting = "ALTER DATABASE %s SET default_transaction_read_only = "
			.formatted(address(database).getPath().substring(1));
		assertLeaves(database, (relay) -> admin.execute(setting + "on"), (relay) -> admin.execute(setting + "off"));
	}

	@Test
	@UsesServer("mysql")
	void leavesAReadOnlyMySql() {
		assertLeaves("mysql", closeAtTheEnd(MySqlServer.start()));
	}

	@Test
	@UsesServer("mariadb")
	void leavesAReadOnlyMariaDb() {
		assertLeaves("mariadb", closeAtTheEnd(MariaDbServer.start()));
	}

	private void assertLeaves(String platform, InnoDbServer second) {
		DriverManagerDataSource primary = SqlServers.freshDatabase(platform, "lock");
		DriverManagerDataSource replica = SqlServers.withTables(second.freshDatabase(), platform, "lock");
		String name = address(primary).getPath().substring(1);
		new JdbcTemplate(replica).batchUpdate("CREATE DATABASE " + name,
				"CREATE TABLE " + name + ".lock_entry LIKE lock_entry");
		// An administrator may write to a read-only server
		for (DriverManagerDataSource each : List.of(primary, replica)) {
			new JdbcTemplate(each).batchUpdate("CREATE USER " + name + "@'127.0.0.1'",
					"GRANT ALL ON " + name + ".* TO " + name + "@'127.0.0.1'");
		}
		new JdbcTemplate(replica).execute("SET GLOBAL read_only = ON");
		assertLeaves(new DriverManagerDataSource(primary.getUrl(), name, ""),
				(relay) -> relay.retarget(address(replica).getPort()),
				(relay) -> relay.retarget(address(primary).getPort()));
	}

	private void assertLeaves(DriverManagerDataSource database, Consumer<FaultProxy> beginFailover,
			Consumer<FaultProxy> endFailover) {
		FaultProxy relay = closeAtTheEnd(FaultProxy.to("127.0.0.1", address(database).getPort()));
		LockTemplate locks = start(database, relay.port(), "5s").getBean(LockTemplate.class);
		try (LockLease job = locks.acquireDetached(LockRequest.of("job").withTtl(LongTtl.VALUE))) {
			beginFailover.accept(relay);
			relay.cutAll();
			await().untilAsserted(
					() -> assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(locks))
						.withMessageContaining("read-only")
						.matches(LockUnavailableException::isRetryable));
			endFailover.accept(relay);
			await().untilAsserted(() -> assertThatNoException().isThrownBy(() -> callConcurrently(locks)));
			job.extend(LongTtl.VALUE);
		}
	}

	@Test
	@UsesServer("postgresql")
	void messageHasTheReasonOfARefusedConnection() {
		DriverManagerDataSource database = SqlServers.freshDatabase("postgresql", "lock");
		String user = address(database).getPath().substring(1);
		JdbcTemplate admin = new JdbcTemplate(database);
		admin.batchUpdate("CREATE USER " + user + " PASSWORD 'secret'", "GRANT ALL ON lock_entry TO " + user);
		FaultProxy relay = closeAtTheEnd(FaultProxy.to("127.0.0.1", address(database).getPort()));
		LockTemplate locks = start(new DriverManagerDataSource(database.getUrl(), user, "secret"), relay.port(), "2s")
			.getBean(LockTemplate.class);
		admin.execute("ALTER USER " + user + " CONNECTION LIMIT 0");
		relay.cutAll();
		await()
			.untilAsserted(() -> assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> call(locks))
				.withMessageContaining("too many connections for role"));
	}

}
