package org.lockspring.web;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

import jakarta.servlet.Filter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.lockspring.fencing.internal.StoredOwner;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.testing.UsesServer;
import org.lockspring.web.SubmissionServers.Click;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.context.WebApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/** Submissions in a table of release 1, whose {@code owner} has 64 characters. */
@Tag("slow")
@UsesServer("h2")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NarrowOwnerSubmissionTests {

	private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();

	private JdbcTemplate wide;

	private JdbcTemplate narrow;

	private MockMvc onWide;

	private MockMvc first;

	private MockMvc second;

	@BeforeAll
	void start() throws Exception {
		this.wide = table(255);
		this.narrow = table(64);
		this.onWide = instance(this.wide);
		this.first = instance(this.narrow, "lock.duplicates.reject-unknown-holders=true");
		this.second = instance(this.narrow);
	}

	@AfterAll
	void stop() {
		this.contexts.forEach(ConfigurableApplicationContext::close);
		List.of(this.wide, this.narrow).forEach((database) -> database.execute("SHUTDOWN"));
	}

	@BeforeEach
	void emptyTheTable() {
		this.narrow.update("DELETE FROM lock_entry");
	}

	@Test
	void duplicateOfARequestToTheFourthReleaseIsRejected() throws Exception {
		for (Click click : List.of(order(), order().header("Login", "ann"), order().header("satoken", "ann"),
				order().header("Authorization", "Bearer ann"),
				order().header("Login", "bob").header("Authorization", "Bearer bob"), new Click("/path/1"),
				new Click("/optional").json("{\"product\": \"1\", \"variant\": \"ann\"}"))) {
			click.header("Cookie", "JSESSIONID=1; theme=dark")
				.header("X-Forwarded-For", "192.0.2.1")
				.header("X-Real-IP", "192.0.2.1");
			sendToRelease(4, click);
			assertThat(send(this.first, click)).as("%s", click).isEqualTo(409);
		}
	}

	@Test
	void requestToTheFifthReleaseRejectsNoOtherWithItsKey() throws Exception {
		for (String header : List.of("X-Member", "X-User-Id", "X-Auth-Request-User", "X-Real-IP")) {
			assertDifferent(order().header("Login", header).header(header, "1"),
					order().header("Login", header).header(header, "2"));
		}
		assertDifferent(new Click("/key").json("{\"product\": 1, \"variant\": 2, \"count\": 1}"),
				new Click("/key").json("{\"product\": 1, \"variant\": 2, \"count\": 2}"));
		assertDifferent(new Click("/injected").json("1"), new Click("/injected").json("2"));
	}

	@Test
	void usersWhoShareAPrincipalRunBesideTheFifthReleaseByDefault() throws Exception {
		Click one = order().header("Login", "gateway").header("Cookie", "member=1");
		Click other = order().header("Login", "gateway").header("Cookie", "member=2");
		sendToRelease(5, one);
		assertThat(List.of(send(this.second, one), send(this.second, other))).containsExactly(409, 200);
	}

	@Test
	void currentInstancesReadEachOthersLabels() throws Exception {
		Click click = order().header("Login", "gateway").header("X-Member", "1");
		assertThat(send(this.first, click)).isEqualTo(200);
		assertThat(send(this.second, click.json(click.body + " "))).isEqualTo(409);
		assertThat(send(this.second, order().header("Login", "gateway").header("Cookie", "member=2"))).isEqualTo(200);
	}

	private void assertDifferent(Click one, Click other) throws Exception {
		sendToRelease(5, one);
		assertThat(List.of(send(this.first, one), send(this.first, other))).as("%s", other).containsExactly(409, 200);
	}

	/** Both releases store digests as owners. The fourth takes only the second lock. */
	private void sendToRelease(int release, Click click) throws Exception {
		this.wide.update("DELETE FROM lock_entry");
		assertThat(send(this.onWide, click)).isEqualTo(200);
		this.wide.queryForList("SELECT * FROM lock_entry WHERE owner LIKE ?", (release == 4) ? "#%" : "%")
			.forEach((row) -> this.narrow.update("INSERT INTO lock_entry VALUES (?, ?, ?, ?)", row.get("name"),
					StoredOwner.digest((String) row.get("owner")), row.get("token"), row.get("expires_at")));
	}

	private static Click order() {
		return new Click("/entity").json("{\"text\": \"a\"}");
	}

	private static int send(MockMvc instance, Click click) throws Exception {
		MockHttpServletRequest request = new MockHttpServletRequest("POST", click.path);
		click.headers.forEach(request::addHeader);
		request.setContent(click.body.getBytes(StandardCharsets.UTF_8));
		return instance.perform((servlet) -> request).andReturn().getResponse().getStatus();
	}

	private static JdbcTemplate table(int width) throws Exception {
		JdbcTemplate database = new JdbcTemplate(
				new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"));
		database.execute(new ClassPathResource("org/lockspring/jdbc/schema-lock-h2.sql")
			.getContentAsString(StandardCharsets.UTF_8)
			.replace("owner VARCHAR(255)", "owner VARCHAR(" + width + ")"));
		return database;
	}

	private MockMvc instance(JdbcTemplate database, String... properties) {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(MvcSubmissionTests.Application.class,
				DuplicatesContract.Locks.class, SubmissionServers.Proxies.class)
			.initializers((created) -> ((GenericApplicationContext) created).registerBean(JdbcLockBackend.class,
					() -> new JdbcLockBackend(database.getDataSource(), Duration.ofDays(1), Duration.ofMinutes(1))))
			.properties("spring.main.banner-mode=off", "server.port=-1", "server.shutdown=immediate")
			.properties(properties)
			.run();
		this.contexts.add(context);
		return MockMvcBuilders.webAppContextSetup((WebApplicationContext) context)
			.addFilters(context.getBean("distributedLockBodyFilter", Filter.class),
					context.getBean("login", Filter.class))
			.build();
	}

}
