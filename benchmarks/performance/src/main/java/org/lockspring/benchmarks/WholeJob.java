package org.lockspring.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.lockspring.testing.FreePorts;

/**
 * Measures the whole job that a lock protects. Users compare it, and not the lock alone.
 */
final class WholeJob implements Workload {

	static final String ID = "whole-job";

	@Override
	public String id() {
		return ID;
	}

	@Override
	public String title() {
		return "Whole job: lock, read a row, write it, commit, unlock";
	}

	@Override
	public void run(Session session) throws IOException {
		try (EmbeddedPostgres server = startDatabase(); Jvm program = startProgram(session, server)) {
			program.awaitSamples(session.results(), ID);
		}
	}

	private static Jvm startProgram(Session session, EmbeddedPostgres server) {
		return Jvm.start(WholeJobProgram.class,
				WholeJobProgram.arguments(JdbcOnPostgres.class, session.redis().port(), server.getPort()));
	}

	/**
	 * Start a server that writes each commit to the disk, which is part of the job. The
	 * server of the tests does not. Its data is not in the directory for temporary files,
	 * which may be in memory.
	 */
	static EmbeddedPostgres startDatabase() throws IOException {
		Path output = Path.of(System.getProperty("benchmarks.output", "target"));
		return EmbeddedPostgres.builder()
			.setPort(FreePorts.next())
			.setPGStartupWait(Duration.ofMinutes(2))
			.setDataDirectory(Files.createTempDirectory(output, "postgres"))
			.setServerConfig("fsync", "on")
			.setServerConfig("synchronous_commit", "on")
			.setServerConfig("max_connections", "500")
			.start();
	}

}
