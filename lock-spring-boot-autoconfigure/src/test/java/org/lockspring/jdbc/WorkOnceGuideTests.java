package org.lockspring.jdbc;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.once.LockRuns;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;

/** The recipe of docs/guide/jobs.md, in an application with JPA. */
@Tag("extended")
@SpringBootTest(classes = WorkOnceGuideTests.Application.class,
		properties = { "lock.efficiency.backend=memory", "lock.correctness.backend=memory", "spring.data.redis.port=1",
				"spring.datasource.generate-unique-name=true", "management.endpoints.web.exposure.include=locks",
				"management.endpoint.locks.show-keys=always" })
class WorkOnceGuideTests {

	@Autowired
	private Invoices invoices;

	@Autowired
	private JdbcTemplate jdbc;

	@Autowired
	private LockRuns runs;

	@Autowired
	private RunStore store;

	@Autowired
	private LocksEndpoint endpoint;

	@Test
	void jobRunsOnceADay() {
		this.jdbc.execute("CREATE TABLE customer (id INT PRIMARY KEY)");
		this.jdbc.execute("CREATE TABLE invoice (customer INT NOT NULL)");
		this.jdbc.execute("INSERT INTO customer VALUES (1), (2)");
		this.invoices.createInvoices();
		assertThat(this.runs.list(10)).as("before the first tick").isEmpty();
		// As if the job had run on an earlier day
		Instant earlier = Instant.now().minus(Duration.ofDays(3)).truncatedTo(ChronoUnit.SECONDS);
		this.store.add(new LockRun("application:{daily-invoices}", earlier.toString(), earlier.plus(Duration.ofDays(1)),
				Outcome.COMMITTED, "first", earlier, Duration.ZERO));
		this.invoices.createInvoices();
		this.invoices.createInvoices();
		assertThat(this.jdbc.queryForList("SELECT customer FROM invoice", Integer.class)).containsExactly(1, 2);
		assertThat(this.runs.findLast("daily-invoices")).get()
			.satisfies((run) -> assertThat(run.outcome()).isEqualTo(Outcome.COMMITTED));
		assertThat(this.endpoint.locks(SecurityContext.NONE, null, null)).containsEntry("runs", this.runs.list(10));
		assertThat(this.endpoint.lock(SecurityContext.NONE, "daily-invoices")).containsKey("runs");
	}

	@Test
	void recipeIsTheOneOfTheGuide() throws IOException {
		assertCopied("guide/jobs.md", "@Scheduled(cron = \"0 */10", WorkOnceGuideTests.class);
	}

	/** Assert that a test contains the rest of an example, from a text to its end. */
	static void assertCopied(String page, String start, Class<?> test) throws IOException {
		String guide = Files.readString(Path.of("../docs", page));
		int begin = guide.indexOf(start);
		String source = Files.readString(Path.of("src/test/java", test.getName().replace('.', '/') + ".java"));
		assertThat(words(source)).contains(words(guide.substring(begin, guide.indexOf("```", begin))));
	}

	private static String words(String code) {
		return code.strip().replaceAll("\\s+", "");
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import(Invoices.class)
	static class Application {

	}

	static class Invoices {

		private final JdbcTemplate jdbc;

		Invoices(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@Scheduled(cron = "0 */10 * * * *", zone = "Europe/Berlin")
		@DistributedLock(key = "daily-invoices", mode = LockMode.CORRECTNESS, once = "0 0 6 * * *", fromNextTick = true,
				onBusy = OnBusy.SKIP)
		public void createInvoices() {
			this.jdbc.update("INSERT INTO invoice (customer) SELECT id FROM customer");
		}

	}

}
