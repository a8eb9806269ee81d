package org.lockspring.testing;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/**
 * The servers that are installed side by side, because their programs have the same names
 * as those of other versions. Each one is in the folder {@code $LOCK_TEST_SERVERS/NAME},
 * with its programs in {@code bin}. Some are also looked for on the PATH.
 */
public enum InstalledServer {

	/** MySQL 8.4. MariaDB installs a {@code mysqld} on the PATH. */
	MYSQL("mysqld", false),

	MYSQL_CURRENT("mysqld", false),

	MYSQL_OLDEST("mysqld", false),

	POSTGRESQL_OLDEST("postgres", false),

	MONGODB_OLDEST("mongod", false),

	POSTGRESQL_CURRENT("postgres", false),

	REDIS_CURRENT("redis-server", false),

	VALKEY("valkey-server", true),

	MONGODB("mongod", true),

	RABBITMQ("rabbitmq-server", false),

	PGBOUNCER("pgbouncer", true),

	PGPOOL("pgpool", true),

	TWEMPROXY("nutcracker", true),

	/** No server: it tests the alert rules. */
	PROMTOOL("promtool", true);

	private final String program;

	private final boolean onPath;

	InstalledServer(String program, boolean onPath) {
		this.program = program;
		this.onPath = onPath;
	}

	static Optional<InstalledServer> named(String name) {
		return Arrays.stream(values()).filter((server) -> server.label().equals(name)).findFirst();
	}

	/** Return the name of the folder, which is also the name in {@link UsesServer}. */
	public String label() {
		return name().toLowerCase(Locale.ROOT).replace('_', '-');
	}

	public boolean isAvailable() {
		return find() != null;
	}

	/** Return the server's program. */
	public Path program() {
		return Objects.requireNonNull(find(), () -> "This machine has no " + label());
	}

	private Path find() {
		String folder = System.getenv("LOCK_TEST_SERVERS");
		Path installed = (folder != null) ? Path.of(folder, label(), "bin", this.program) : null;
		if (installed != null && Files.isExecutable(installed)) {
			return installed;
		}
		return this.onPath ? ServerProcess.findOnPath(this.program) : null;
	}

}
