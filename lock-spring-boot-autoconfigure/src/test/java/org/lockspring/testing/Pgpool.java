package org.lockspring.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * One Pgpool-II for this JVM, with {@link PostgresServer} as its primary. If one of its
 * server connections is terminated, it detaches the primary for good. Where it is absent,
 * {@code @UsesServer("pgpool")} skips the tests.
 */
public final class Pgpool {

	/**
	 * After signal 9, Pgpool would leave its children and its shared memory behind. So
	 * that signal goes to this shell, and Pgpool shuts down when the JVM's pipe closes.
	 */
	private static final String SUPERVISOR = """
			exec 3<&0
			"$@" &
			pgpool=$!
			(read -r line <&3; kill -INT $pgpool) &
			wait $pgpool
			""";

	private static @Nullable Pgpool shared;

	private final int port = FreePorts.next();

	private Pgpool() {
		Path directory = ServerProcess.newDirectory("pgpool");
		Path configuration = write(directory.resolve("pgpool.conf"), """
				backend_clustering_mode = 'streaming_replication'
				backend_hostname0 = '127.0.0.1'
				backend_port0 = %1$d
				backend_weight0 = 1
				backend_flag0 = 'ALLOW_TO_FAILOVER'
				failover_on_backend_shutdown = on
				sr_check_user = 'postgres'
				sr_check_period = 0
				listen_addresses = '127.0.0.1'
				port = %2$d
				pcp_listen_addresses = '127.0.0.1'
				pcp_port = %3$d
				socket_dir = '%4$s'
				pcp_socket_dir = '%4$s'
				wd_ipc_socket_dir = '%4$s'
				logdir = '%4$s'
				pid_file_name = '%4$s/pgpool.pid'
				pool_passwd = ''
				num_init_children = 32
				connection_cache = off
				enable_shared_relcache = off
				""".formatted(PostgresServer.port(), this.port, FreePorts.next(), directory));
		Path administrators = write(directory.resolve("pcp.conf"), "");
		String program = InstalledServer.PGPOOL.program().toString();
		ServerProcess process = ServerProcess.startUnprivileged(directory, List.of("sh", "-c", SUPERVISOR, "sh",
				program, "-n", "-f", configuration.toString(), "-F", administrators.toString()));
		if (!process.await(Duration.ofMinutes(1), this::hasPrimary)) {
			throw new IllegalStateException("Pgpool does not start: " + process.log());
		}
		TestServers.started(InstalledServer.PGPOOL.label(), ServerProcess.version(program) + " (process)");
	}

	private static Path write(Path file, String content) {
		try {
			Files.writeString(file, content).toFile().setReadable(true, false);
			return file;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private boolean hasPrimary() {
		// Pgpool answers its own commands only in the simple query protocol
		try (Connection connection = DriverManager.getConnection(url("postgres") + "?preferQueryMode=simple",
				"postgres", "");
				Statement statement = connection.createStatement();
				ResultSet node = statement.executeQuery("SHOW pool_nodes")) {
			return node.next() && node.getString("status").equals("up") && node.getString("role").equals("primary");
		}
		catch (SQLException ex) {
			// Without a node, it refuses connections
			return false;
		}
	}

	private String url(String database) {
		return "jdbc:postgresql://127.0.0.1:%d/%s".formatted(this.port, database);
	}

	/**
	 * Return a database of {@link PostgresServer} as seen through Pgpool.
	 * @param database the name of the database
	 * @return its data source, without a pool
	 */
	public static DriverManagerDataSource inFrontOf(String database) {
		return new DriverManagerDataSource(shared().url(database), "postgres", "");
	}

	/**
	 * Return whether Pgpool still sends requests to the primary.
	 * @return {@code false} after a failover
	 */
	public static boolean isPrimaryAttached() {
		return shared().hasPrimary();
	}

	private static synchronized Pgpool shared() {
		if (shared == null) {
			shared = new Pgpool();
		}
		return shared;
	}

}
