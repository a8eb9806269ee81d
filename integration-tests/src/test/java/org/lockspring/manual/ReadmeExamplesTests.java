package org.lockspring.manual;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.lockspring.manual.ReadmeShop.Diary;
import org.lockspring.manual.ReadmeShop.Jobs;
import org.lockspring.manual.ReadmeShop.Transfers;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.Manual;
import org.lockspring.testing.ManualScheduler;
import org.lockspring.testing.MySqlServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.config.YamlPropertiesFactoryBean;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The README's examples and properties on two instances, with JPA and MySQL. */
@Tag("slow")
@UsesServer({ "redis", "mysql" })
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReadmeExamplesTests {

	private static final int PAYMENTS = 10;

	private final HttpClient client = HttpClient.newHttpClient();

	private final String name = "shop-" + UUID.randomUUID();

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	private JdbcTemplate jdbc;

	@BeforeAll
	void deploy() {
		DriverManagerDataSource database = MySqlServer.freshDatabase();
		this.jdbc = new JdbcTemplate(database);
		this.jdbc.execute("CREATE TABLE wallet (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
		this.jdbc.execute("INSERT INTO wallet VALUES (1, 1000), (2, 1000)");
		// The first deployment was a day ago, so the nightly job is due
		try (ConfigurableApplicationContext first = start(database)) {
			first.getBean(Jobs.class).createInvoices();
			await().until(() -> this.jdbc.update("UPDATE lock_run SET started_at = ?",
					Instant.now().minus(1, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS).toString()) > 0);
		}
		this.instances.add(start(database));
		this.instances.add(start(database));
	}

	@AfterAll
	void stop() {
		this.instances.forEach(ConfigurableApplicationContext::close);
	}

	@Test
	void transfersAndRepeatedPaymentsLoseNoUpdate() {
		List<CompletableFuture<HttpResponse<String>>> deliveries = IntStream.range(0, 2 * PAYMENTS)
			.mapToObj((i) -> pay(i % 2, i / 2))
			.toList();
		CompletableFuture<Long> back = CompletableFuture.supplyAsync(() -> transfer(1, 2, 1, 3));
		long moved = transfer(0, 1, 2, 7) - back.join();
		// On a slow machine, a wait time can elapse
		assertThat(deliveries).map((delivery) -> delivery.join().statusCode()).isSubsetOf(200, 409);

		IntStream.range(0, PAYMENTS).forEach((id) -> assertThat(pay(0, id).join().statusCode()).isEqualTo(200));
		assertThat(pay(1, 0).join().body()).isEqualTo("duplicate");
		assertThat(this.jdbc.queryForList("SELECT balance FROM wallet ORDER BY id", Long.class))
			.containsExactly(1000 + 100 * PAYMENTS - moved, 1000 + moved);
		assertThat(this.instances).flatMap((instance) -> LockMistakes.of(instance).listWithSuspected()).isEmpty();
	}

	@Test
	void eachJobRunsOnOneInstance() {
		for (ConfigurableApplicationContext instance : this.instances) {
			Jobs jobs = instance.getBean(Jobs.class);
			instance.getBean(ManualScheduler.class).fire("deleteOldFiles");
			jobs.createInvoices();
			jobs.sendOutbox();
		}
		for (String job : List.of("cleanup", "invoices", "outbox")) {
			assertThat(this.instances).as(job)
				.filteredOn((instance) -> instance.getBean(Diary.class).entries.contains(job))
				.hasSize(1);
		}
	}

	@Test
	void secondClickIsRejectedByTheOtherInstance() {
		List<CompletableFuture<HttpResponse<String>>> clicks = List.of(post(0, "/reviews", "{}"),
				post(1, "/reviews", "{}"));
		assertThat(clicks).map((click) -> click.join().statusCode()).containsExactlyInAnyOrder(200, 409);
	}

	/** Return the sum that has been moved. */
	private long transfer(int instance, long from, long to, long amount) {
		long moved = 0;
		for (int i = 0; i < PAYMENTS; i++) {
			try {
				this.instances.get(instance).getBean(Transfers.class).transfer(from, to, amount);
				moved += amount;
			}
			catch (LockNotAcquiredException ex) {
				assertThat(ex).hasMessageContaining("wallet:");
			}
		}
		return moved;
	}

	private CompletableFuture<HttpResponse<String>> pay(int instance, int id) {
		return post(instance, "/payments", "{\"id\": \"p%d\", \"wallet\": 1, \"amount\": 100}".formatted(id));
	}

	private CompletableFuture<HttpResponse<String>> post(int instance, String path, String body) {
		String port = this.instances.get(instance).getEnvironment().getProperty("local.server.port");
		return this.client.sendAsync(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
			.header("Content-Type", "application/json")
			.POST(HttpRequest.BodyPublishers.ofString(body))
			.build(), HttpResponse.BodyHandlers.ofString());
	}

	private ConfigurableApplicationContext start(DriverManagerDataSource database) {
		YamlPropertiesFactoryBean yaml = new YamlPropertiesFactoryBean();
		yaml.setResources(new ByteArrayResource(Manual.readmeYaml().getBytes(StandardCharsets.UTF_8)));
		return new SpringApplicationBuilder(Application.class, ReadmeShop.class).web(WebApplicationType.SERVLET)
			.properties(yaml.getObject())
			.properties(Map.of("spring.application.name", this.name, "spring.datasource.url", database.getUrl(),
					"spring.datasource.username", database.getUsername(), "spring.data.redis.port",
					RedisServer.shared().port(), "server.address", "127.0.0.1", "server.port", 0,
					// The default timeout would assert a speed
					"spring.data.redis.timeout", "2m"))
			.run("--spring.config.name=none");
	}

	@ImportAutoConfiguration({ AopAutoConfiguration.class, TomcatServletWebServerAutoConfiguration.class,
			DispatcherServletAutoConfiguration.class, WebMvcAutoConfiguration.class, JacksonAutoConfiguration.class,
			HttpMessageConvertersAutoConfiguration.class, DataSourceAutoConfiguration.class,
			HibernateJpaAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
			TransactionAutoConfiguration.class, DataRedisAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
			LockProblemDetailsAutoConfiguration.class })
	static class Application {

	}

}
