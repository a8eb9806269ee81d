package org.lockspring.sample;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.leader.LeaderElection;
import org.lockspring.sample.embedded.FreePort;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.FileSystemResource;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.WebApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * The dashboard and the alerts in {@code docs} use metrics that exist. Otherwise, a panel
 * would be empty and an alert would never fire. The same holds for the series against
 * which {@code AlertRulesTests} evaluates the alerts.
 */
@Import(MetricsTests.Nightly.class)
@SpringBootTest({ "spring.datasource.url=jdbc:h2:mem:metrics-ledger", "ledger.interest-cron=-",
		"lock.fencing.claim-timeout=1s" })
class MetricsTests {

	/** A metric, and the conditions for its labels. */
	private static final Pattern SELECTOR = Pattern.compile("(lock_\\w+)(?:\\{(.*?)})?");

	/** Labels in a grouping, in a legend and in the message of an alert. */
	private static final Pattern LABELS = Pattern.compile("(?:by \\(|\\{\\{|\\$labels\\.)(\\w[\\w, ]*)");

	/** An input series of the alert cases: its metric, and its own labels. */
	private static final Pattern SERIES = Pattern
		.compile("series: '(\\w+)\\{job=\"shop\", instance=\"a\"(?:, )?(.*)}'");

	/** Prometheus adds these labels. */
	private static final Set<String> TARGET = Set.of("job", "instance");

	@Autowired
	private LockTemplate locks;

	@Autowired
	private StringRedisTemplate redis;

	@Autowired
	private JdbcClient jdbc;

	@Autowired
	private TransactionTemplate transaction;

	@DynamicPropertySource
	static void useRedisOfItsOwn(DynamicPropertyRegistry registry) {
		int port = FreePort.find();
		registry.add("ledger.embedded-redis-port", () -> port);
	}

	@Test
	void dashboardAndAlertsUseMetricsThatExist(@Autowired WebApplicationContext context) throws SQLException {
		loseLock();
		refuseStaleHolder();
		timeOutOnBlockedKey(context.getBean(DataSource.class));
		this.locks.execute(request("report"), (lease) -> true);
		LeaderElection election = new LeaderElection(LockRequest.of("orders"), this.locks, context);
		election.start();
		try (LockLease renewed = this.locks.acquire(LockRequest.of("renewed").withTtl(Duration.ofSeconds(3)))) {
			await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
				assertThat(renewed.isValid()).isTrue();
				String metrics = MockMvcTester.from(context)
					.get()
					.uri("/actuator/prometheus")
					.exchange()
					.getResponse()
					.getContentAsString();
				assertThat(queries()).hasSizeGreaterThan(10)
					.allSatisfy((query) -> assertThatMetricsExist(query, metrics.lines().toList()));
				assertThat(seriesOfAlertCases()).hasSizeGreaterThan(10)
					.allSatisfy((series) -> assertThat(metrics).contains("\n" + series + " "));
			});
		}
		finally {
			election.stop();
		}
	}

	@Test
	void dashboardLeavesLeadershipsOutOfHoldsAndWaits() {
		assertThat(queries().stream().flatMap((query) -> SELECTOR.matcher(query).results()).map(MatchResult::group))
			.filteredOn((selector) -> selector.contains("_active_"))
			.isNotEmpty()
			.allMatch((selector) -> selector.contains("name!~\"leader:.*\""));
	}

	private static LockRequest request(String key) {
		return LockRequest.of(key).withName(key);
	}

	/** Return them as an instance exports them. Prometheus itself adds {@code up}. */
	private static List<String> seriesOfAlertCases() throws IOException {
		return SERIES.matcher(Files.readString(Path.of("../integration-tests/src/test/prometheus/alert-cases.yml")))
			.results()
			.filter((series) -> !series.group(1).equals("up"))
			.map((series) -> series.group(1)
					+ (series.group(2).isEmpty() ? "" : "{" + series.group(2).replace(", ", ",") + "}"))
			.toList();
	}

	private void loseLock() {
		this.locks.execute(request("report"), (lease) -> this.redis.delete(lease.name()));
	}

	private void timeOutOnBlockedKey(DataSource database) throws SQLException {
		try (Connection stalled = database.getConnection(); Statement statement = stalled.createStatement()) {
			stalled.setAutoCommit(false);
			statement.executeUpdate("update lock_fence set token = token + 1");
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(
					() -> this.locks.execute(request("account").withMode(LockMode.CORRECTNESS), (lease) -> true));
			stalled.rollback();
		}
	}

	private void refuseStaleHolder() {
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> this.locks.execute(request("account").withMode(LockMode.CORRECTNESS), (lease) -> {
				this.jdbc.sql("update lock_fence set token = token + 1").update();
				return this.transaction.execute((status) -> true);
			}));
	}

	/**
	 * Return each query together with the texts that use its labels.
	 */
	private static Collection<String> queries() {
		YamlPropertiesFactoryBean files = new YamlPropertiesFactoryBean();
		files.setResources(new FileSystemResource("../docs/grafana-dashboard.json"),
				new FileSystemResource("../docs/prometheus-alerts.yml"));
		return files.getObject()
			.entrySet()
			.stream()
			.collect(Collectors.groupingBy((entry) -> element(entry.getKey().toString()),
					Collectors.mapping((entry) -> entry.getValue().toString(), Collectors.joining("\n"))))
			.values()
			.stream()
			.filter((text) -> SELECTOR.matcher(text).find())
			.toList();
	}

	/** Return {@code panels[1].targets[0]} for {@code panels[1].targets[0].expr}. */
	private static String element(String path) {
		return path.substring(0, path.lastIndexOf(']') + 1);
	}

	private static void assertThatMetricsExist(String query, List<String> metrics) {
		List<String> labels = LABELS.matcher(query)
			.results()
			.flatMap((found) -> Stream.of(found.group(1).split("[, ]+")))
			.filter((label) -> !TARGET.contains(label))
			.map((label) -> label + "=")
			.toList();
		assertThat(SELECTOR.matcher(query).results())
			.allSatisfy(
					(selector) -> assertThat(metrics).as(query)
						.anyMatch((metric) -> metric.startsWith(selector.group(1) + "{") && Stream
							.concat(labels.stream(), conditions(selector))
							.allMatch((expected) -> Pattern.compile("[{,]" + expected).matcher(metric).find())));
	}

	private static Stream<String> conditions(MatchResult selector) {
		return Stream.ofNullable(selector.group(2))
			.flatMap((conditions) -> Stream.of(conditions.split(", ")))
			.filter((condition) -> !condition.startsWith("job="))
			// What a query leaves out must exist too
			.map((condition) -> condition.replaceFirst("(?:=~?|!~)\"(.*)\"", "=\"($1)\""));
	}

	static class Nightly {

		@DistributedLock(key = "nightly", mode = LockMode.CORRECTNESS, once = "@daily")
		void run() {
		}

	}

}
