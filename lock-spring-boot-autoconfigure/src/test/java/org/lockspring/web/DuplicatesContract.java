package org.lockspring.web;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.lockspring.backend.StoredLock;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LockMistakes;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.server.ResponseStatusException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Double submissions to two servers that share a store. The header {@code Login} names
 * the principal.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
abstract class DuplicatesContract {

	static final String JSON = "application/json";

	static final String FORM = "application/x-www-form-urlencoded";

	private static final String ORDER = "{\"tags\": [\"a\", \"b\"], \"cards\": [{\"number\": \"secret\"}]}";

	private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final Latch latch = new Latch();

	private List<ConfigurableApplicationContext> instances;

	abstract WebApplicationType type();

	abstract Class<?> application();

	@BeforeAll
	void start() {
		this.instances = List.of(builder().run(), builder().run());
	}

	SpringApplicationBuilder builder() {
		return new SpringApplicationBuilder(application(), Locks.class, Refusals.class).web(type())
			.initializers((context) -> {
				context.getBeanFactory().registerSingleton("store", this.store);
				context.getBeanFactory().registerSingleton("latch", this.latch);
			})
			.properties("spring.main.banner-mode=off", "server.address=127.0.0.1", "server.port=0",
					"server.shutdown=immediate", "lock.on-mistake=fail", "logging.level.org.lockspring=DEBUG");
	}

	/** The level outlives the application, and would reach the next class of this JVM. */
	@AfterAll
	static void restoreTheLogLevel() {
		LoggingSystem.get(DuplicatesContract.class.getClassLoader()).setLogLevel("org.lockspring", null);
	}

	@AfterAll
	void stop() {
		this.instances.forEach(ConfigurableApplicationContext::close);
	}

	@BeforeEach
	void emptyTheStore() {
		this.store.reset();
	}

	@Test
	void onlyTheSameContentIsRejected(CapturedOutput log) {
		assertDifferent(order(), post("/orders", JSON, ORDER.replace("secret", "secret2")),
				post("/orders", JSON, ORDER.replace("\"a\", ", "")), post("/form?a=1"), post("/form?a=2"),
				post("/form", FORM, "a=secret"), post("/form", FORM, "a=4"), post("/entity", JSON, ORDER),
				post("/entity", JSON, "{}"), post("/likes/1"), post("/likes/2"));
		assertThat(send(1, post("/orders", JSON, ORDER.replace("\"a\", \"b\"", "\"b\", \"a\""))).body())
			.contains("This request has already been submitted.")
			.doesNotContain("submission:");
		// Each of the five requests with a bound body has a second lock
		assertThat(this.store.findAll("", 100)).hasSize(11 + 5)
			.extracting(StoredLock::name)
			.allMatch((name) -> name.matches("application:\\{submission:[\\w.]+#\\w+:[0-9a-f]{64}}"));
		assertThat(log.getAll().lines()).anyMatch((line) -> line.contains("submission:"))
			.noneMatch((line) -> line.contains("secret"));
	}

	@Test
	void onlyTheSameUserIsRejected() {
		assertDifferent(order(), order().with("Login", "ann"), order().with("Login", "bob"),
				order().with("Login", "bob").with("X-Tenant", "south"),
				order().with("Login", "bob").with("Origin", "https://south.example"), order().with("X-Token", "1"),
				order().with("X-Token", "2"), order().with("Cookie", "JSESSIONID=1"),
				order().with("Cookie", "JSESSIONID=2"), order().with("X-Forwarded-For", "192.0.2.1"),
				order().with("User-Agent", "another"), order().with("Cookie", "member=1"),
				order().with("Cookie", "member=2"), post("/orders?access_token=1", JSON, ORDER),
				post("/orders?access_token=2", JSON, ORDER));
	}

	@Test
	void whatChangesBetweenTwoClicksDoesNotCount() {
		for (Request user : List.of(order(), order().with("Login", "ann"), order().with("Authorization", "Bearer 1"))) {
			assertThat(Stream.of(0, 1).map((instance) -> {
				String value = UUID.randomUUID().toString();
				Request click = user.with("Cookie", "_ga_X=" + value + "; AWSALB=" + value + "; XSRF-TOKEN=" + value);
				for (String name : List.of("traceparent", "X-Request-Id", "X-CSRF-Token", "CF-Ray", "X-Amzn-Trace-Id",
						"X-B3-SpanId", "Referer", "X-Timestamp")) {
					click = click.with(name, value);
				}
				return status(instance, click.with("X-Forwarded-For", "192.0.2.1, 192.0.2.1" + instance));
			})).as("%s", user).containsExactly(200, 409);
		}
	}

	@Test
	void unknownHeaderTellsUsersApartAndIsReported() {
		Request request = post("/votes");
		assertThat(status(0, request.with("X-Member", "secret-1"))).isEqualTo(200);
		assertThat(status(0, request.with("X-Member", "secret-1"))).isEqualTo(409);
		assertThat(reports("#vote")).isEmpty();
		assertThat(status(0, request.with("X-Member", "secret-2"))).isEqualTo(200);
		assertThat(status(0, request.with("X-Other", "secret-3"))).isEqualTo(200);
		assertThat(reports("#vote")).singleElement().asString().contains("'x-member'").doesNotContain("secret");
	}

	private Stream<String> reports(String method) {
		return LockMistakes.of(this.instances.get(0))
			.listWithSuspected()
			.stream()
			.map(LockAssumptions.Result::statement)
			.filter((statement) -> statement.contains(method));
	}

	@Test
	void failedRequestCanBeSentAgainAtOnce() {
		assertRepeatable(post("/answer?how=returned"), 400);
		assertRepeatable(post("/answer?how=thrown"), 503);
		assertRepeatable(post("/status"), 402);
	}

	@Test
	void requestThatMayHaveCommittedIsNotRepeated() {
		assertThat(status(0, post("/answer?how=unknown"))).isEqualTo(502);
		assertThat(status(1, post("/answer?how=unknown"))).isEqualTo(409);
	}

	@Test
	void duplicateIsRejectedWhileTheFirstRequestRunsButNotAfterTheWindow() {
		CompletableFuture<Integer> first = CompletableFuture.supplyAsync(() -> status(0, post("/slow")));
		await().until(this.latch.entered::isDone);
		assertThat(List.of(status(0, post("/slow")), status(1, post("/slow")))).containsOnly(409);
		this.latch.open.complete("done");
		assertThat(first.join()).isEqualTo(200);
		await().until(() -> status(1, post("/slow")) == 200);
	}

	@Test
	void keyAndUserReplaceTheirDefaultsAndOtherLocksStay() {
		assertThat(send(0, post("/carts?user=a&cart=1&note=x")).body()).isEqualTo("carts");
		assertThat(status(1, post("/carts?user=a&cart=1&note=y").with("Login", "other"))).isEqualTo(409);
		assertThat(status(1, post("/carts?user=b&cart=1&note=x"))).isEqualTo(200);
		assertThat(status(1, post("/carts?user=a&cart=2&note=x"))).isEqualTo(200);
	}

	@Test
	void bodyThatNobodyReadsIsCompared() {
		assertDifferent(post("/form", JSON, "{}"), post("/form", JSON, "[]"));
	}

	/** Each request is new to one instance, and then a duplicate for the other. */
	void assertDifferent(Request... requests) {
		for (Request request : requests) {
			assertThat(List.of(status(0, request), status(1, request))).as("%s", request).containsExactly(200, 409);
		}
	}

	void assertRepeatable(Request request, int status) {
		assertThat(List.of(status(0, request), status(1, request))).as("%s", request).containsOnly(status);
	}

	int status(int instance, Request request) {
		return send(instance, request).statusCode();
	}

	HttpResponse<String> send(int instance, Request request) {
		String port = this.instances.get(instance).getEnvironment().getProperty("local.server.port");
		HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + request.path()))
			.headers(request.headers().toArray(String[]::new));
		return this.client
			.sendAsync(builder.POST(BodyPublishers.ofString(request.body())).build(), BodyHandlers.ofString())
			.join();
	}

	private static Request order() {
		return post("/orders", JSON, ORDER);
	}

	static Request post(String path) {
		return post(path, FORM, "");
	}

	static Request post(String path, String type, String body) {
		return new Request(path, List.of("Content-Type", type), body);
	}

	static ResponseEntity<Void> answer(String how) {
		return switch (how) {
			case "returned" -> ResponseEntity.badRequest().build();
			case "thrown" -> throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE);
			case "unknown" -> throw new LockOutcomeUnknownException("The commit got no response", new Error());
			default -> ResponseEntity.ok().build();
		};
	}

	record Request(String path, List<String> headers, String body) {

		Request with(String header, String value) {
			return new Request(this.path, Stream.concat(this.headers.stream(), Stream.of(header, value)).toList(),
					this.body);
		}

	}

	record Order(Set<String> tags, List<Card> cards) {
	}

	/** It has neither equals() nor toString(). */
	static class Card {

		public String number;

	}

	/** Holds up the requests to one route. */
	static class Latch {

		private final CompletableFuture<Boolean> entered = new CompletableFuture<>();

		private final CompletableFuture<String> open = new CompletableFuture<>();

		CompletableFuture<String> pass() {
			this.entered.complete(true);
			return this.open;
		}

	}

	@RestControllerAdvice
	static class Refusals {

		@ExceptionHandler(LockOutcomeUnknownException.class)
		ResponseEntity<Void> unknown() {
			return ResponseEntity.status(HttpStatus.BAD_GATEWAY).build();
		}

	}

	@ImportAutoConfiguration({ JacksonAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class, LockHttpAutoConfiguration.class,
			LockProblemDetailsAutoConfiguration.class })
	static class Locks {

	}

}
