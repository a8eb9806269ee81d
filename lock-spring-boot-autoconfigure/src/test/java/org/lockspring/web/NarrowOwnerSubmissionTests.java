package org.lockspring.web;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

import jakarta.servlet.Filter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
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

/** Submissions in a table whose {@code owner} has 64 characters. */
@Tag("slow")
@UsesServer("h2")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NarrowOwnerSubmissionTests {

	private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();

	private JdbcTemplate narrow;

	private MockMvc first;

	private MockMvc second;

	@BeforeAll
	void start() throws Exception {
		this.narrow = table(64);
		this.first = instance(this.narrow);
		this.second = instance(this.narrow);
	}

	@AfterAll
	void stop() {
		this.contexts.forEach(ConfigurableApplicationContext::close);
		this.narrow.execute("SHUTDOWN");
	}

	@Test
	void instancesRejectEachOthersDuplicatesButNoOtherUser() throws Exception {
		Click click = order().header("Login", "gateway").header("X-Member", "1");
		assertThat(send(this.first, click)).isEqualTo(200);
		assertThat(send(this.second, click)).isEqualTo(409);
		assertThat(send(this.second, click.json(click.body + " "))).isEqualTo(409);
		assertThat(send(this.second, order().header("Login", "gateway").header("Cookie", "member=2"))).isEqualTo(200);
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

	private MockMvc instance(JdbcTemplate database) {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(MvcSubmissionTests.Application.class,
				DuplicatesContract.Locks.class, SubmissionServers.Proxies.class)
			.initializers((created) -> ((GenericApplicationContext) created).registerBean(JdbcLockBackend.class,
					() -> new JdbcLockBackend(database.getDataSource(), Duration.ofDays(1), Duration.ofMinutes(1))))
			.properties("spring.main.banner-mode=off", "server.port=-1", "server.shutdown=immediate")

			.run();
		this.contexts.add(context);
		return MockMvcBuilders.webAppContextSetup((WebApplicationContext) context)
			.addFilters(context.getBean("distributedLockBodyFilter", Filter.class),
					context.getBean("login", Filter.class))
			.build();
	}

}
