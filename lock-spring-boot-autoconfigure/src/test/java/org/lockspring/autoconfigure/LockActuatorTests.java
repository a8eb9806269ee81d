package org.lockspring.autoconfigure;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.Principal;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.actuate.LockHealthIndicator;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.NamedLocks;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The endpoint and the health indicator, over HTTP. */
@Tag("extended")
@UsesServer("redis")
@ExtendWith(OutputCaptureExtension.class)
class LockActuatorTests {

	private static final HttpClient http = HttpClient.newHttpClient();

	private static RedisServer redis;

	private static ConfigurableApplicationContext application;

	/** Another instance, without settings for the endpoint. */
	private static ConfigurableApplicationContext other;

	private static LockTemplate template;

	@BeforeAll
	static void start() {
		redis = RedisServer.start("maxmemory 100mb", "appendonly yes", "appendfsync always");
		application = run("management.endpoint.locks.access=unrestricted",
				"management.endpoint.locks.show-keys=when-authorized", "lock.assumptions.interval=100ms",
				"management.endpoint.health.show-details=always", "management.endpoint.health.probes.enabled=true",
				"management.endpoint.health.group.readiness.include=readinessState,lock");
		other = run("lock.instance-name=host-2");
		template = application.getBean(LockTemplate.class);
	}

	private static ConfigurableApplicationContext run(String... properties) {
		return new SpringApplicationBuilder(Application.class).properties(properties)
			.properties("server.port=0", "spring.data.redis.port=" + redis.port(), "spring.data.redis.timeout=20s",
					"lock.namespace=app", LongTtl.PROPERTY, "management.endpoints.web.exposure.include=health,locks")
			.run();
	}

	@AfterAll
	static void stop() {
		application.close();
		other.close();
		redis.close();
	}

	@Test
	void healthFollowsTheStoreAndTheAssumptions() {
		template.execute("used", (lease) -> true);
		assertThat(get("/health/lock", null)).isIn("200 {\"details\":{\"redis\":\"grants locks\"},\"status\":\"UP\"}",
				"200 {\"status\":\"UP\",\"details\":{\"redis\":\"grants locks\"}}");
		redis.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
		await().until(() -> get("/health/lock", null).contains("\"status\":\"DEGRADED\""));
		assertThat(get("/health/lock", null)).startsWith("200 ").contains("Redis does not evict lock entries");
		assertThat(get("/health/readiness", null)).matches("200 (\\{\"status\":\"UP\".*|.*\"status\":\"UP\"})");
		redis.command("CONFIG", "SET", "maxmemory-policy", "noeviction");
		await().until(() -> get("/health/lock", null).contains("\"status\":\"UP\""));
		// It still answers a ping
		redis.command("REPLICAOF", "127.0.0.1", "1");
		assertThat(get("/health/lock", null)).startsWith("503 ").contains("\"status\":\"DOWN\"", "READONLY");
		assertThat(get("/health/readiness", null)).startsWith("503 ");
		redis.command("REPLICAOF", "NO", "ONE");
		await().until(() -> get("/health/readiness", null).startsWith("200 "));
	}

	@Test
	void fullRedisTakesTheOverallHealthDownUnlessTheIndicatorIsSwitchedOff() throws Exception {
		assertThat(healthWithFullRedis("management.health.redis.enabled=false")).isEqualTo(503);
		assertThat(healthWithFullRedis("management.health.lock.enabled=false")).isEqualTo(200);
	}

	private static int healthWithFullRedis(String property) throws Exception {
		try (RedisServer full = RedisServer.start();
				ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
					.properties("server.port=0", "spring.data.redis.port=" + full.port(), property)
					.run()) {
			context.getBean(LockTemplate.class).execute("job", (lease) -> true);
			full.command("CONFIG", "SET", "maxmemory", "1");
			URI health = URI.create("http://127.0.0.1:%s/actuator/health"
				.formatted(context.getEnvironment().getProperty("local.server.port")));
			return http.send(HttpRequest.newBuilder(health).build(), HttpResponse.BodyHandlers.discarding())
				.statusCode();
		}
	}

	@Test
	void keysAreShownOnlyToAuthorizedUsers() {
		LockRequest request = LockRequest.of("orders/17").withMode(LockMode.CORRECTNESS).withTtl(Duration.ofSeconds(6));
		try (LockLease lease = template.acquire(request)) {
			CompletableFuture<Boolean> waiting = CompletableFuture
				.supplyAsync(() -> template.execute(request.withWaitTime(Duration.ofSeconds(20)), (next) -> true));
			await().until(() -> get("/locks/orders/17", "alice").contains("\"owner\":null"));
			assertThat(get("/locks/orders/17", "alice")).startsWith("200 ")
				.contains("\"key\":\"orders/17\"", "\"mode\":\"CORRECTNESS\"", "\"thread\":\"main\"",
						"\"token\":" + lease.fencingToken().value(), "\"elapsed\":\"PT", "\"heldBy\":null",
						"\"heldBy\":{\"instance\":\"");
			assertThat(get("/locks/orders/17?limit=1", "alice")).contains("\"thisInstanceTotal\":2")
				.doesNotContain("\"owner\":null");
			assertThat(get("/locks", "alice")).contains("orders/17");
			await().until(() -> get("/locks", "alice").matches(".*\"renewals\":[1-9].*"));
			assertThat(get("/locks", null)).startsWith("200 ").contains("\"key\":\"******\"").doesNotContain("orders");
			lease.close();
			assertThat(waiting.join()).isTrue();
		}
		assertThat(get("/locks/orders/17", "alice")).startsWith("404 ");
	}

	@Test
	void operatorReleasesALockByItsExactOwner(CapturedOutput output) {
		try (LockLease lease = template.acquire(LockRequest.of("stuck").withMode(LockMode.CORRECTNESS))) {
			String owner = get("/locks/stuck", "alice").replaceAll(".*\"owner\":\"([^\"]+)\".*", "$1");
			String encoded = owner.replace(" ", "%20");
			assertThat(send("DELETE", "/locks/stuck?owner=other", "alice")).startsWith("404 ");
			assertThat(send("DELETE", "/locks/stuck", "alice")).startsWith("400 ");
			assertThat(lease.isValid()).isTrue();
			assertThat(send("DELETE", "/locks/stuck?owner=" + encoded, "alice")).startsWith("204 ");
			assertThat(lease.isValid()).isFalse();
			await().until(() -> redis.command("EXISTS", "app:{stuck}").equals(0L));
			assertThat(output.getOut())
				.contains("Lock 'stuck', held by '" + owner + "', was released through /actuator/locks by 'alice'");
		}
	}

	@Test
	void locksOfOtherInstancesAreShownAndReleased() {
		LockRequest request = LockRequest.of("elsewhere").withTtl(Duration.ofSeconds(4));
		try (LockLease lease = other.getBean(LockTemplate.class).acquire(request)) {
			assertThat(get("/locks", "alice")).contains("\"key\":\"elsewhere\"", "\"instance\":\"host-2\"");
			assertThat(get("/locks?limit=0", "alice")).contains("\"total\":", "\"allInstances\":[]");
			assertThat(get("/locks", null)).contains("host-2").doesNotContain("elsewhere");
			String one = get("/locks/elsewhere", "alice");
			assertThat(one).contains("\"thisInstance\":[]");
			String owner = one.replaceAll(".*\"owner\":\"([^\"]+)\".*", "$1").replace(" ", "%20");
			assertThat(send("DELETE", "/locks/elsewhere?owner=" + owner + "x", "alice")).startsWith("404 ");
			assertThat(send("DELETE", "/locks/elsewhere?owner=" + owner, "alice")).startsWith("204 ");
			assertThat(get("/locks/elsewhere", "alice")).startsWith("404 ");
			await().until(() -> !lease.isValid());
		}
	}

	@Test
	void locksAreReadPageByPage() {
		try (LockLease first = template.acquire("page/1"); LockLease second = template.acquire("page/2")) {
			// A lock of another test may end between two pages
			await().untilAsserted(() -> {
				int total = Integer.parseInt(get("/locks", "alice").replaceAll(".*\"total\":(\\d+).*", "$1"));
				String pages = IntStream.range(0, total)
					.mapToObj((page) -> get("/locks?limit=1&page=" + page, "alice").replaceAll("\"thisInstance.*", ""))
					.collect(Collectors.joining());
				assertThat(pages).containsOnlyOnce("\"key\":\"page/1\"").containsOnlyOnce("\"key\":\"page/2\"");
			});
			assertThat(get("/locks?page=-1&limit=-1", "alice")).startsWith("200 ");
		}
	}

	@Test
	void healthNamesTheHolderForWhichACallerWaits() {
		LockRequest request = LockRequest.of("customer-17").withWaitTime(Duration.ofMinutes(1));
		try (LockLease held = other.getBean(LockTemplate.class).acquire(request)) {
			CompletableFuture<Boolean> waiting = CompletableFuture
				.supplyAsync(() -> template.execute(request, (next) -> true));
			await().untilAsserted(() -> assertThat(get("/health/lock", null))
				.containsPattern(
						"\"longestWait\":\".* has waited for \\d+ s: the lock is held by host-2 for \\d+ s, ends in")
				.doesNotContain("customer-17"));
			held.close();
			assertThat(waiting.join()).isTrue();
		}
	}

	@Test
	@Tag("extended")
	void noResponseHasTheUserOfANamedLock() {
		NamedLocks named = other.getBean(NamedLocks.class);
		named.acquire("draft-17", "alice", Duration.ofMinutes(1));
		CompletableFuture<Boolean> waiting = CompletableFuture.supplyAsync(
				() -> template.execute(LockRequest.of("draft-17").withWaitTime(Duration.ofMinutes(1)), (next) -> true));
		try {
			await().until(() -> get("/health/lock", null).contains("longestWait"));
			assertThat(get("/health/lock", null) + get("/locks", null)).doesNotContain("alice");
		}
		finally {
			named.release("draft-17", "alice");
			assertThat(waiting.join()).isTrue();
		}
	}

	@Test
	void assumptionsAreListed() {
		template.execute("used", (lease) -> true);
		await().until(() -> get("/locks/assumptions", null).contains("evict"));
		assertThat(get("/locks/assumptions", null)).contains("\"source\":\"redis\"", "\"finding\":\"HOLDS\"",
				"\"evidence\":\"maxmemory-policy is noeviction, maxmemory 104857600\"",
				"\"risks\":{\"EFFICIENCY\":\"a lock ends early", "redis-cli CONFIG SET");
	}

	@Test
	void releaseIsOffByDefaultAndKeysAreMaskedForAll() {
		try (LockLease lease = other.getBean(LockTemplate.class).acquire("k")) {
			assertThat(send(other, "DELETE", "/locks/k?owner=any", "alice")).startsWith("405 ");
			assertThat(send(other, "GET", "/locks", "alice")).startsWith("200 ")
				.contains("\"key\":\"******\"")
				.doesNotContain("\"k\"");
			assertThat(send(other, "GET", "/locks/k", "alice")).contains("\"key\":\"k\"").doesNotContain("******");
			assertThat(lease.isValid()).isTrue();
		}
	}

	@Test
	void actuatorAndHealthMayBeAbsent() {
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, LockAutoConfiguration.class,
					LockActuatorAutoConfiguration.class))
			.withPropertyValues("management.endpoints.web.exposure.include=locks");
		runner.run((context) -> assertThat(context).hasSingleBean(LockHealthIndicator.class)
			.hasSingleBean(LocksEndpoint.class));
		runner.withClassLoader(new FilteredClassLoader(HealthIndicator.class))
			.run((context) -> assertThat(context).hasSingleBean(LocksEndpoint.class));
		runner.withClassLoader(new FilteredClassLoader(HealthIndicator.class, Show.class))
			.run((context) -> assertThat(context).hasNotFailed().doesNotHaveBean("distributedLockEndpoint"));
	}

	@Test
	void indicatorOfTheApplicationWins() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, LockAutoConfiguration.class,
					LockActuatorAutoConfiguration.class))
			.withBean("lockHealthIndicator", HealthIndicator.class, () -> () -> Health.up().build())
			.run((context) -> assertThat(context).hasNotFailed().doesNotHaveBean(LockHealthIndicator.class));
	}

	private static String get(String path, @Nullable String user) {
		return send("GET", path, user);
	}

	private static String send(String method, String path, @Nullable String user) {
		return send(application, method, path, user);
	}

	private static String send(ConfigurableApplicationContext instance, String method, String path,
			@Nullable String user) {
		String port = instance.getEnvironment().getProperty("local.server.port");
		HttpRequest.Builder request = HttpRequest
			.newBuilder(URI.create("http://localhost:" + port + "/actuator" + path))
			.method(method, HttpRequest.BodyPublishers.noBody());
		if (user != null) {
			request.header("X-User", user);
		}
		try {
			HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
			return response.statusCode() + " " + response.body();
		}
		catch (IOException | InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
	static class Application {

		/** Stands in for the authentication of a server. */
		@Bean
		Filter authentication() {
			return (request, response, chain) -> {
				String user = ((HttpServletRequest) request).getHeader("X-User");
				chain.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {

					@Override
					public @Nullable Principal getUserPrincipal() {
						return (user != null) ? () -> user : null;
					}

				}, response);
			};
		}

	}

}
