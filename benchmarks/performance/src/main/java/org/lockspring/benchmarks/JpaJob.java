package org.lockspring.benchmarks;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;

import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.MySqlServer;

/** Measures the {@link WholeJob} as most applications run it: with JPA on MySQL. */
final class JpaJob implements Workload {

	/** {@code -Dbenchmarks.only=whole-job} would also find an id that contains it. */
	static final String ID = "jpa-job";

	/** Twelve applications have a pool each. */
	private static final String CONNECTIONS = "--max-connections=500";

	@Override
	public String id() {
		return ID;
	}

	@Override
	public String title() {
		return "Whole job with JPA on MySQL: lock, find an entity, change it, commit, unlock";
	}

	@Override
	public void run(Session session) throws IOException {
		if (!InstalledServer.MYSQL.isAvailable()) {
			session.results().skip(ID, "LOCK_TEST_SERVERS lacks this server");
			return;
		}
		try (InnoDbServer server = startDatabase(session); Jvm program = startProgram(session, server)) {
			program.awaitSamples(session.results(), ID);
		}
	}

	/** Start a server that writes each commit to the disk. */
	static InnoDbServer startDatabase(Session session) throws IOException {
		if (!session.smoke()) {
			requireDisk();
		}
		return MySqlServer
			.start(Stream.concat(DatabaseLocks.DURABLE.stream(), Stream.of(CONNECTIONS)).toArray(String[]::new));
	}

	static int port(InnoDbServer server) {
		String url = Objects.requireNonNull(server.freshDatabase().getUrl());
		return URI.create(url.substring("jdbc:".length())).getPort();
	}

	/** The server's data is in the directory for temporary files. */
	private static void requireDisk() throws IOException {
		Path directory = Path.of(System.getProperty("java.io.tmpdir"));
		Contestant.require(!"tmpfs".equals(Files.getFileStore(directory).type()),
				"No commit would reach a disk, because " + directory
						+ " is in memory. Set JDK_JAVA_OPTIONS=-Djava.io.tmpdir=<a directory on a disk>");
	}

	private static Jvm startProgram(Session session, InnoDbServer server) {
		return Jvm.start(Jvm.classPathWithJpa(), WholeJobProgram.class,
				WholeJobProgram.arguments(JpaOnMySql.class, session.redis().port(), port(server)));
	}

}
