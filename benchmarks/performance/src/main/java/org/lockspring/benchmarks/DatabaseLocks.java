package org.lockspring.benchmarks;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.MySqlServer;

/**
 * Uncontended locks in a database, beside the other libraries that keep theirs there.
 * Each server is as durable as it is by default.
 */
enum DatabaseLocks implements Workload {

	POSTGRESQL("PostgreSQL"), MYSQL("MySQL"), MONGODB("MongoDB, a replica set of one member"),
	MONGODB_STANDALONE("MongoDB, a standalone server");

	/** MySQL's defaults, which the servers of the tests override for speed. */
	static final List<String> DURABLE = List.of("--innodb-flush-method=O_DIRECT", "--innodb-flush-log-at-trx-commit=1",
			"--innodb-doublewrite=ON", "--log-bin=binlog", "--innodb-redo-log-capacity=100M",
			"--innodb-buffer-pool-size=128M");

	private final String server;

	DatabaseLocks(String server) {
		this.server = server;
	}

	@Override
	public String id() {
		return "database-" + name().toLowerCase(Locale.ROOT).replace('_', '-');
	}

	@Override
	public String title() {
		return "Uncontended locks in " + this.server;
	}

	boolean isSql() {
		return this == POSTGRESQL || this == MYSQL;
	}

	@Override
	public void run(Session session) throws IOException {
		if (this == POSTGRESQL) {
			try (EmbeddedPostgres postgres = WholeJob.startDatabase()) {
				run(session, "jdbc:postgresql://127.0.0.1:" + postgres.getPort() + "/postgres?user=postgres");
			}
		}
		else if (!(isSql() ? InstalledServer.MYSQL : InstalledServer.MONGODB).isAvailable()) {
			session.results().skip(id(), "LOCK_TEST_SERVERS lacks this server");
		}
		else if (this == MYSQL) {
			try (InnoDbServer mysql = MySqlServer.start(DURABLE.toArray(String[]::new))) {
				run(session, mysql.freshDatabase().getUrl() + "?user=root");
			}
		}
		else {
			try (MongoServer mongo = (this == MONGODB) ? MongoServer.startReplicaSet(1).get(0)
					: MongoServer.startStandalone()) {
				// Otherwise, the driver would discover the member and bypass the proxy
				run(session, "mongodb://" + mongo.address() + "/test?directConnection=true");
			}
		}
	}

	private void run(Session session, String url) {
		List<Object> arguments = new ArrayList<>(List.of(name(), url, session.redis().port()));
		arguments.addAll(JobSettings.arguments());
		try (Jvm program = Jvm.start(DatabaseLocksProgram.class, arguments.toArray())) {
			program.awaitSamples(session.results(), id());
		}
	}

}
