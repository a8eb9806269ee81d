package org.lockspring.testing;

import java.util.List;
import java.util.stream.Stream;

import org.lockspring.testing.InnoDbServer.Product;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * One real MySQL 8.4 for this JVM, as a process, started on first use from its
 * {@linkplain InstalledServer folder}. Killed when the JVM ends. Where it is absent,
 * {@code @UsesServer("mysql")} skips the tests.
 */
public final class MySqlServer {

	/** Without TLS, a connection takes a fraction of the time. */
	private static final List<String> LEAN = List.of("--skip-log-bin", "--performance-schema=OFF", "--mysqlx=OFF",
			"--loose-innodb-redo-log-capacity=8M", "--innodb-doublewrite=OFF", "--innodb-use-native-aio=OFF",
			"--auto-generate-certs=OFF", "--tls-version=");

	private MySqlServer() {
	}

	/**
	 * Create an empty database.
	 * @return its data source through MySQL Connector/J, without a pool: every connection
	 * is a new one
	 */
	public static DriverManagerDataSource freshDatabase() {
		return shared().freshDatabase();
	}

	/**
	 * Start a dedicated server of the current MySQL release, for
	 * {@code @UsesServer("mysql-current")}.
	 * @return the server, which the caller closes
	 */
	public static InnoDbServer startCurrent() {
		return new InnoDbServer(product(InstalledServer.MYSQL_CURRENT));
	}

	/** Start a dedicated server of the oldest supported version. */
	public static InnoDbServer startOldest() {
		return new InnoDbServer(product(InstalledServer.MYSQL_OLDEST));
	}

	/**
	 * Start a dedicated MySQL 8.4, whose global settings a test may change.
	 * @param options additional options, such as {@code --innodb-rollback-on-timeout=ON}
	 * @return the server, which the caller closes
	 */
	public static InnoDbServer start(String... options) {
		return new InnoDbServer(product(InstalledServer.MYSQL), options);
	}

	/**
	 * Return the port on 127.0.0.1, for example for a {@link FaultProxy}.
	 * @return the port
	 */
	public static int port() {
		return shared().port();
	}

	/** Stop the server with SIGSTOP. */
	public static void pause() {
		shared().pause();
	}

	/** Let the server go on. */
	public static void resume() {
		shared().resume();
	}

	/**
	 * Kill the server with signal 9, and start it again. What was committed is still
	 * there.
	 */
	public static void crash() {
		shared().crash();
	}

	private static InnoDbServer shared() {
		return InnoDbServer.shared(product(InstalledServer.MYSQL));
	}

	private static Product product(InstalledServer server) {
		List<String> run = Stream.concat(Stream.of(server.program().toString()), LEAN.stream()).toList();
		return new Product(server.label(), "mysql",
				Stream.concat(run.stream(), Stream.of("--initialize-insecure")).toList(), run);
	}

}
