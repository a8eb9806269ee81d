package org.lockspring.testing;

import java.util.List;
import java.util.Objects;

import javax.sql.DataSource;

import org.lockspring.testing.InnoDbServer.Product;

/**
 * One real {@code mariadbd} for this JVM, as a process, started on first use from the
 * PATH (Debian: {@code mariadb-server}). Killed when the JVM ends. Where it is absent,
 * {@code @UsesServer("mariadb")} skips the tests.
 */
public final class MariaDbServer {

	private MariaDbServer() {
	}

	/**
	 * Return whether this machine has the server.
	 * @return whether the other methods work
	 */
	public static boolean isAvailable() {
		return ServerProcess.findOnPath("mariadbd") != null && ServerProcess.findOnPath("mariadb-install-db") != null;
	}

	/**
	 * Create an empty database.
	 * @return its data source through MariaDB Connector/J, without a pool: every
	 * connection is a new one
	 */
	public static DataSource freshDatabase() {
		return shared().freshDatabase();
	}

	/**
	 * Create an empty database.
	 * @return its data source through MySQL Connector/J, without a pool: every connection
	 * is a new one
	 */
	public static DataSource mysqlDriverDataSource() {
		return shared().freshDatabase("mysql");
	}

	/**
	 * Start a dedicated server, whose global settings a test may change.
	 * @param options additional options, such as {@code --innodb-rollback-on-timeout=ON}
	 * @return the server, which the caller closes
	 */
	public static InnoDbServer start(String... options) {
		return new InnoDbServer(product(), options);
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
		return InnoDbServer.shared(product());
	}

	private static Product product() {
		return new Product("mariadb", "mariadb",
				List.of(program("mariadb-install-db"), "--auth-root-authentication-method=normal", "--skip-test-db"),
				List.of(program("mariadbd"), "--skip-name-resolve"));
	}

	private static String program(String name) {
		return Objects.requireNonNull(ServerProcess.findOnPath(name), name).toString();
	}

}
