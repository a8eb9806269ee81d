package org.lockspring.benchmarks;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.lockspring.LockMode;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.FreePorts;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The time from the launch of an application with Redis and a database to the end of its
 * first locked transaction. Each application has only the jars that it would declare.
 */
final class StartUp implements Workload {

	static final String ID = "start-up";

	static final String SHEDLOCK = "ShedLock";

	static final String TIME = "start";

	static final String CLASSES = "loaded";

	/** The jars of Spring Boot's starters for Redis and JDBC, and the driver. */
	private static final String COMMON = "spring-(?!integration|.*(test|web|tomcat|servlet|jackson|http|mongodb)).*|logback-.*|log4j-.*"
			+ "|.*slf4j.*|commons-logging-.*|jakarta.annotation-.*|jspecify-.*|snakeyaml-.*|micrometer-.*|lettuce-.*"
			+ "|redis-authx-.*|reactor-core-.*|reactive-streams-.*|HikariCP-.*|postgresql-.*"
			+ "|netty-(common|buffer|handler|resolver|resolver-dns|transport|transport-native-unix-common|codec-base"
			+ "|codec-dns)-\\d.*";

	private static final String STARTER = "lock-spring-boot-(starter|autoconfigure|3)-(?!.*-tests).*|aspectjweaver-.*";

	@Override
	public String id() {
		return ID;
	}

	@Override
	public String title() {
		return "From the launch of the JVM to the end of the first locked transaction";
	}

	@Override
	public void run(Session session) throws IOException {
		List<String> contestants = new ArrayList<>(
				List.of(LockMode.EFFICIENCY.name(), SHEDLOCK, LockMode.CORRECTNESS.name()));
		int rounds = session.smoke() ? 1 : Integer.getInteger("benchmarks.start.rounds", 15);
		try (EmbeddedPostgres server = EmbeddedPostgres.builder()
			.setPort(FreePorts.next())
			.setPGStartupWait(Duration.ofMinutes(2))
			.start()) {
			JdbcTemplate jdbc = new JdbcTemplate(server.getPostgresDatabase());
			jdbc.execute("CREATE TABLE starts AS SELECT 0 AS number");
			jdbc.execute(LockTables.DEFAULT.in("PostgreSQL", "").createStatement("fence"));
			for (int round = 0; round < rounds; round++) {
				contestants.forEach((contestant) -> start(session, contestant, server));
				Collections.reverse(contestants);
			}
			Contestant.require(
					Integer.valueOf(rounds * contestants.size())
						.equals(jdbc.queryForObject("SELECT number FROM starts", Integer.class)),
					"a transaction was skipped");
		}
	}

	private void start(Session session, String contestant, EmbeddedPostgres server) {
		boolean ours = !contestant.equals(SHEDLOCK);
		session.redis().flush();
		try (Jvm application = Jvm.start(classPath(ours ? STARTER : "shedlock-(?!.*(mongo|jdbc|sql)).*"),
				ours ? StarterApplication.class : ShedLockApplication.class, "--mode=" + contestant,
				"--spring.main.banner-mode=off", "--spring.application.name=app", "--spring.data.redis.host=127.0.0.1",
				"--spring.data.redis.port=" + session.redis().port(),
				"--spring.datasource.url=" + server.getJdbcUrl("postgres", "postgres"))) {
			double[] told = application.awaitNumbers();
			session.results().add(ID, contestant, TIME, "ms", told[0]);
			session.results().add(ID, contestant, CLASSES, "classes", told[1]);
		}
	}

	private static String classPath(String library) {
		return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
			.map(Path::of)
			.filter((entry) -> Files.isDirectory(entry)
					|| entry.getFileName().toString().matches(COMMON + "|" + library))
			.map(Path::toString)
			.collect(Collectors.joining(File.pathSeparator));
	}

}
