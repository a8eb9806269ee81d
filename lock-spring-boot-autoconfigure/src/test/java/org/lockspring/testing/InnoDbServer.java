package org.lockspring.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.FileSystemUtils;

/**
 * A MySQL or MariaDB server process, killed at the latest when the JVM ends. Get one from
 * {@link MySqlServer} or {@link MariaDbServer}.
 */
public final class InnoDbServer implements AutoCloseable {

	/** No test is about power loss, and none must wait for a slow disk. */
	private static final String WITHOUT_SYNC = "--innodb-flush-method=nosync";

	private static final Duration TIMEOUT = Duration.ofMinutes(3);

	private static final AtomicInteger databases = new AtomicInteger();

	/** Initializing a data directory takes seconds, so each server gets a copy. */
	private static final Map<Product, Path> templates = new ConcurrentHashMap<>();

	private static final Map<Product, InnoDbServer> shared = new ConcurrentHashMap<>();

	private final Product product;

	private final List<String> options;

	private final Path directory;

	private final int port = FreePorts.next();

	private volatile ServerProcess process;

	InnoDbServer(Product product, String... options) {
		this.product = product;
		this.options = List.of(options);
		this.directory = ServerProcess.newDirectory(product.name());
		try {
			FileSystemUtils.copyRecursively(templates.computeIfAbsent(product, InnoDbServer::initialize),
					this.directory.resolve("data"));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		this.process = run();
	}

	static InnoDbServer shared(Product product) {
		return shared.computeIfAbsent(product, InnoDbServer::new);
	}

	private static Path initialize(Product product) {
		Path directory = ServerProcess.newDirectory(product.name());
		ServerProcess process = ServerProcess.start(directory, command(product.initialize(), directory));
		process.await(TIMEOUT, () -> false);
		process.kill();
		return directory.resolve("data");
	}

	private static List<String> command(List<String> programAndOptions, Path directory) {
		List<String> command = new ArrayList<>(programAndOptions);
		// A starting server deletes all temporary tables in its tmpdir
		command.addAll(1, List.of("--no-defaults", "--user=" + System.getProperty("user.name"),
				"--datadir=" + directory.resolve("data"), "--tmpdir=" + directory, WITHOUT_SYNC));
		return command;
	}

	private ServerProcess run() {
		List<String> command = command(this.product.run(), this.directory);
		command.addAll(List.of("--socket=" + this.directory.resolve("socket"), "--port=" + this.port,
				"--bind-address=127.0.0.1", "--max-connections=200", "--innodb-flush-log-at-trx-commit=2",
				"--innodb-buffer-pool-size=32M"));
		command.addAll(this.options);
		ServerProcess started = ServerProcess.start(this.directory, command);
		if (!started.await(TIMEOUT, this::answers)) {
			throw new IllegalStateException(this.product.name() + " does not start: " + started.log());
		}
		return started;
	}

	private boolean answers() {
		try (Connection connection = open()) {
			TestServers.started(this.product.name(),
					connection.getMetaData().getDatabaseProductVersion().replaceAll("-.*", "") + " (process)");
			return true;
		}
		catch (SQLException ex) {
			return false;
		}
	}

	private Connection open() throws SQLException {
		return DriverManager.getConnection(url(this.product.driver(), "mysql"), "root", "");
	}

	private String url(String driver, String database) {
		return "jdbc:" + driver + "://127.0.0.1:" + this.port + "/" + database;
	}

	/**
	 * Create an empty database.
	 * @return its data source through the vendor's driver, without a pool: every
	 * connection is a new one
	 */
	public DriverManagerDataSource freshDatabase() {
		return freshDatabase(this.product.driver());
	}

	DriverManagerDataSource freshDatabase(String driver) {
		String name = "test" + databases.incrementAndGet();
		try (Connection connection = open(); var statement = connection.createStatement()) {
			statement.execute("CREATE DATABASE " + name);
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
		return new DriverManagerDataSource(url(driver, name), "root", "");
	}

	int port() {
		return this.port;
	}

	void pause() {
		this.process.signal("STOP");
	}

	void resume() {
		this.process.signal("CONT");
	}

	void crash() {
		this.process.kill();
		// MySQL refuses to start if the process id in this file has been reused
		FileSystemUtils.deleteRecursively(this.directory.resolve("socket.lock").toFile());
		this.process = run();
	}

	@Override
	public void close() {
		this.process.kill();
		ServerProcess.deleteDirectory(this.directory);
	}

	/**
	 * What differs between the servers.
	 *
	 * @param name the name in {@link UsesServer}
	 * @param driver the subprotocol of the vendor's JDBC driver
	 * @param initialize the program that creates a data directory, and its options
	 * @param run the server program and its options
	 */
	record Product(String name, String driver, List<String> initialize, List<String> run) {
	}

}
