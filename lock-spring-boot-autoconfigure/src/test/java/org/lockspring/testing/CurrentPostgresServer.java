package org.lockspring.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A dedicated server of the current PostgreSQL release, as a process. Its settings are in
 * {@code postgresql.conf}, so {@code ALTER SYSTEM} overrides them. Where it is absent,
 * {@code @UsesServer("postgresql-current")} skips the tests.
 */
public final class CurrentPostgresServer implements AutoCloseable {

	private static final Duration TIMEOUT = Duration.ofMinutes(2);

	private final Path directory = ServerProcess.newDirectory("postgres");

	private final int port = FreePorts.next();

	private final InstalledServer version;

	private final ServerProcess process;

	/** Start a server without {@code fsync}. */
	public CurrentPostgresServer() {
		this(InstalledServer.POSTGRESQL_CURRENT);
	}

	/** Start a server of another version. */
	public CurrentPostgresServer(InstalledServer version) {
		this(version, "initdb", List.of("--auth=trust", "--encoding=UTF8", "--no-locale"), Duration.ZERO);
	}

	private CurrentPostgresServer(InstalledServer version, String initializer, List<String> options, Duration lag) {
		this.version = version;
		Path program = version.program();
		Path data = this.directory.resolve("data");
		List<String> command = new ArrayList<>(List.of(program.resolveSibling(initializer).toString(),
				"--pgdata=" + data, "--username=postgres", "--no-sync"));
		command.addAll(options);
		ServerProcess initialization = ServerProcess.startUnprivileged(this.directory, command);
		initialization.await(TIMEOUT, () -> false);
		initialization.kill();
		try {
			Files.writeString(data.resolve("postgresql.conf"), """
					listen_addresses = '127.0.0.1'
					port = %d
					unix_socket_directories = ''
					dynamic_shared_memory_type = mmap
					fsync = off
					recovery_min_apply_delay = %d
					# A replica that always lags would cancel conflicting queries at once
					max_standby_streaming_delay = -1
					""".formatted(this.port, lag.toMillis()), StandardOpenOption.APPEND);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(initializer + " has failed: " + initialization.log(), ex);
		}
		this.process = ServerProcess.startUnprivileged(this.directory,
				List.of(program.toString(), "-D", data.toString()));
		if (!this.process.await(TIMEOUT, this::answers)) {
			throw new IllegalStateException("PostgreSQL does not start: " + this.process.log());
		}
	}

	/**
	 * Start a streaming replica, which begins with the present data.
	 * @param lag how long it waits before it applies a commit
	 * @return the replica, which the caller closes
	 */
	public CurrentPostgresServer startReplica(Duration lag) {
		return new CurrentPostgresServer(this.version, "pg_basebackup",
				List.of("--host=127.0.0.1", "--port=" + this.port, "--checkpoint=fast", "--write-recovery-conf"), lag);
	}

	private boolean answers() {
		try (Connection connection = database().getConnection()) {
			TestServers.started(this.version.label(),
					connection.getMetaData().getDatabaseProductVersion() + " (process)");
			return true;
		}
		catch (SQLException ex) {
			return false;
		}
	}

	/**
	 * Return the server's database, which is empty at first.
	 * @return its data source, without a pool: every connection is a new one
	 */
	public DriverManagerDataSource database() {
		return new DriverManagerDataSource("jdbc:postgresql://127.0.0.1:" + this.port + "/postgres", "postgres", "");
	}

	@Override
	public void close() {
		if (this.process.isAlive()) {
			// After signal 9, its shared memory would remain
			this.process.signal("QUIT");
			this.process.await(TIMEOUT, () -> false);
		}
		this.process.kill();
		ServerProcess.deleteDirectory(this.directory);
	}

}
