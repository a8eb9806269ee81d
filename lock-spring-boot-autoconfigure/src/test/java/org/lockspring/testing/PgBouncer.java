package org.lockspring.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * One PgBouncer in transaction mode for this JVM, in front of {@link PostgresServer}.
 * Clients share its server connections, and with them all session state. Where it is
 * absent, {@code @UsesServer("pgbouncer")} skips the tests.
 */
public final class PgBouncer {

	/** The number of server connections for each database. */
	public static final int POOL_SIZE = 6;

	private static @Nullable PgBouncer shared;

	private final int port = FreePorts.next();

	private PgBouncer() {
		Path directory = ServerProcess.newDirectory("pgbouncer");
		Path configuration = directory.resolve("pgbouncer.ini");
		try {
			Files.writeString(configuration, """
					[databases]
					* = host=127.0.0.1 port=%d user=postgres
					[pgbouncer]
					listen_addr = 127.0.0.1
					listen_port = %d
					unix_socket_dir =
					auth_type = any
					pool_mode = transaction
					default_pool_size = %d
					ignore_startup_parameters = extra_float_digits
					""".formatted(PostgresServer.port(), this.port, POOL_SIZE));
			configuration.toFile().setReadable(true, false);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		String program = InstalledServer.PGBOUNCER.program().toString();
		ServerProcess process = ServerProcess.startUnprivileged(directory, List.of(program, configuration.toString()));
		if (!process.await(Duration.ofMinutes(1), this::answers)) {
			throw new IllegalStateException("PgBouncer does not start: " + process.log());
		}
		TestServers.started(InstalledServer.PGBOUNCER.label(), ServerProcess.version(program) + " (process)");
	}

	private boolean answers() {
		try (Connection connection = dataSource("postgres").getConnection()) {
			return connection.isValid(0);
		}
		catch (SQLException ex) {
			return false;
		}
	}

	private DriverManagerDataSource dataSource(String database) {
		// A named prepared statement is session state too
		return new DriverManagerDataSource(
				"jdbc:postgresql://127.0.0.1:%d/%s?prepareThreshold=0".formatted(this.port, database), "postgres", "");
	}

	/**
	 * Return a database of {@link PostgresServer} as seen through PgBouncer.
	 * @param database the name of the database
	 * @return its data source, without a pool
	 */
	public static synchronized DriverManagerDataSource inFrontOf(String database) {
		if (shared == null) {
			shared = new PgBouncer();
		}
		return shared.dataSource(database);
	}

}
