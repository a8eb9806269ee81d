package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * H2 updates a row by removing and adding it, and READ UNCOMMITTED sees the moment in
 * between. An uncommitted deletion stands for that moment.
 */
@Tag("extended")
@UsesServer("h2")
class H2DirtyReadTests {

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID();

	private final SingleConnectionDataSource single = new SingleConnectionDataSource(this.url, true);

	@BeforeEach
	void createTable() {
		new ResourceDatabasePopulator(new ClassPathResource("org/lockspring/jdbc/schema-lock-h2.sql"))
			.execute(this.single);
	}

	@AfterEach
	void close() {
		this.single.destroy();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void rowThatIsBeingChangedIsNotTakenForAnExpiredLock(boolean shared) throws SQLException {
		Connection rival = this.single.getConnection();
		rival.setAutoCommit(false);
		try (HikariDataSource pool = new HikariDataSource();
				JdbcLockBackend backend = backend(pool);
				Statement statement = rival.createStatement()) {
			pool.setJdbcUrl(this.url);
			pool.setTransactionIsolation("TRANSACTION_READ_UNCOMMITTED");
			LockEntry entry = acquire(backend, shared);
			assertThat(statement.executeUpdate("DELETE FROM lock_entry WHERE name = 'app:{key}'")).isOne();
			CompletionStage<Ownership> renewal = entry.renew(LongTtl.VALUE);
			rival.rollback();
			assertThat(renewal.toCompletableFuture().join()).isEqualTo(Ownership.HELD);
		}
	}

	/** Not every pool resets it. */
	@Test
	void connectionKeepsItsIsolationLevel() throws SQLException {
		Connection connection = this.single.getConnection();
		connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
		try (JdbcLockBackend backend = backend(this.single)) {
			acquire(backend, false);
		}
		assertThat(connection.getTransactionIsolation()).isEqualTo(Connection.TRANSACTION_READ_UNCOMMITTED);
	}

	private static JdbcLockBackend backend(DataSource database) {
		return new JdbcLockBackend(database, Duration.ofDays(7), Duration.ofMinutes(1));
	}

	private static LockEntry acquire(JdbcLockBackend backend, boolean shared) {
		return Entries.granted(backend,
				new LockAttempt("app:{key}", "owner", LockMode.EFFICIENCY, LongTtl.VALUE, "'key'", shared));
	}

}
