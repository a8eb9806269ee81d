package org.lockspring.benchmarks;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.lockspring.testing.InnoDbServer;
import org.lockspring.testing.InstalledServer;
import org.lockspring.testing.MongoServer;

/** Measures each feature beside the fastest thing that a user would pick instead. */
final class Features implements Workload {

	static final String ID = "features";

	@Override
	public String id() {
		return ID;
	}

	@Override
	public String title() {
		return "Each feature beside its alternative, on one thread";
	}

	@Override
	public List<String> labels() {
		return List.of("case", "size", "alternative");
	}

	@Override
	public void run(Session session) throws IOException {
		if (!InstalledServer.MYSQL.isAvailable() || !InstalledServer.MONGODB.isAvailable()) {
			session.results().skip(ID, "LOCK_TEST_SERVERS lacks MySQL or MongoDB");
			return;
		}
		try (EmbeddedPostgres postgres = WholeJob.startDatabase();
				InnoDbServer mysql = JpaJob.startDatabase(session);
				MongoServer mongo = MongoServer.startStandalone()) {
			// The ports are in the order of Site.Server
			List<Object> arguments = new ArrayList<>(
					List.of(session.redis().port(), postgres.getPort(), JpaJob.port(mysql), mongo.port()));
			// The user's settings follow these defaults, and replace them
			arguments.addAll(List.of("job.seconds=0.15", "job.warm-up=120"));
			arguments.addAll(JobSettings.arguments());
			try (Jvm program = Jvm.start(Jvm.classPathWithJpa(), FeaturesProgram.class, arguments.toArray())) {
				program.awaitSamples(session.results(), ID);
			}
		}
	}

}
