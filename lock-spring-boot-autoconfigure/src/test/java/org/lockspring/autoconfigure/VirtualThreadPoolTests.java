package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.internal.jdbc.DerivedPools;
import org.lockspring.core.LockTemplate;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.jdbc.internal.OwnPool;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;

import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Virtual threads have their own copy of the application's connection pool. */
@Tag("extended")
@UsesServer("postgresql")
@EnabledForJreRange(min = JRE.JAVA_21)
class VirtualThreadPoolTests {

	@Test
	void renewalBorrowsTheirConnectionIfTheDatabaseAcceptsNoOther() {
		DriverManagerDataSource database = SqlServers.freshDatabase("postgresql", "lock");
		String user = "limited" + UUID.randomUUID().toString().substring(0, 8);
		new JdbcTemplate(database)
			.execute("CREATE USER %1$s PASSWORD 'secret' CONNECTION LIMIT 1; GRANT ALL ON lock_entry TO %1$s"
				.formatted(user));
		try (HikariDataSource origin = new HikariDataSource()) {
			origin.setJdbcUrl(database.getUrl().replaceFirst("[?].*", ""));
			origin.setUsername(user);
			origin.setPassword("secret");
			DerivedPools pools = new DerivedPools(new GenericApplicationContext());
			try (OwnPool pool = (OwnPool) pools.derive(origin, Duration.ofSeconds(3));
					JdbcLockBackend backend = new JdbcLockBackend(pool, Duration.ofDays(1), Duration.ofMinutes(1));
					LockTemplate locks = new LockTemplate(backend, LongTtl.settings("app"));
					LockLease lease = CompletableFuture
						.supplyAsync(() -> locks.acquireDetached(LockRequest.of("k")), new VirtualThreadTaskExecutor())
						.join()) {
				lease.extend(LongTtl.VALUE.multipliedBy(2));
				assertThat(lease.remaining()).isGreaterThan(LongTtl.VALUE);
			}
		}
	}

}
