package org.lockspring.web;

import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.annotation.SubmissionFailurePredicate;
import org.lockspring.testing.Examples;
import org.lockspring.testing.Repetitions;
import org.lockspring.web.SubmissionPairs.Difference;
import org.lockspring.web.SubmissionPairs.Handler;
import org.lockspring.web.SubmissionPairs.Pair;
import org.lockspring.web.SubmissionServers.Click;

import org.springframework.boot.WebApplicationType;
import org.springframework.context.MessageSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.StaticMessageSource;
import org.springframework.core.annotation.AliasFor;
import org.springframework.http.ResponseEntity;
import org.springframework.web.ErrorResponse;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

import static org.assertj.core.api.Assertions.assertThat;

/** What identifies a submission, for every kind of sender and of handler argument. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SubmissionContract {

	private static final int PAIRS = Repetitions.count("test.submission-pairs", 100, 1000);

	SubmissionServers servers;

	abstract WebApplicationType type();

	abstract Class<?> application();

	/** Return the handlers that only one of the two stacks has. */
	abstract List<Handler> handlers();

	@BeforeAll
	void start() {
		this.servers = new SubmissionServers(type(), application(), "lock.duplicates.ignored-headers=X-Click-*",
				"lock.duplicates.ignored-cookies=clicks", "lock.duplicates.ignored-parameters=r",
				"lock.duplicates.busy-message=twice");
	}

	@AfterAll
	void stop() {
		if (this.servers != null) {
			this.servers.close();
		}
	}

	@BeforeEach
	void emptyTheStore() {
		this.servers.store.reset();
	}

	@Test
	void equalPairRunsOnceAndAnyOtherTwiceAsWithoutTheAnnotation() {
		long seed = Repetitions.seed(66);
		List<Handler> handlers = new ArrayList<>(handlers());
		handlers
			.addAll(List.of(Handler.json("/buy", true), Handler.json("/entity", true), Handler.json("/stamped", true),
					Handler.json("/request", false), Handler.json("/unread", false), Handler.json("/nothing", false),
					Handler.json("/service", false), Handler.form("/request", false), Handler.form("/fields", false),
					Handler.form("/bean", true), Handler.form("/loaded", true), Handler.upload("/upload", false),
					Handler.small((content) -> new Click("/timestamp?timestamp=" + content), true),
					Handler.small((content) -> new Click("/map?nonce=" + content), false),
					Handler.small((content) -> new Click("/path/" + content), false),
					Handler.small((content) -> new Click("/header").header("X-Order-Time", content), true),
					Handler.small((content) -> new Click("/cookie").header("Cookie", "_gid=" + content), true),
					Handler.small((content) -> new Click("/key").json("{\"product\": \"" + content + "\"}"), true)));
		SubmissionPairs pairs = new SubmissionPairs(seed, handlers);
		for (int i = 0; i < PAIRS; i++) {
			Pair pair = pairs.next();
			String name = "seed %d, pair %d: %s".formatted(seed, i, pair);
			emptyTheStore();
			assertRuns(0, pair.first(), name);
			if (pair.difference() == Difference.NONE) {
				assertThat(this.servers.send(i % 2, pair.second()).statusCode()).as(name).isEqualTo(409);
			}
			else {
				assertRuns(i % 2, pair.second(), name);
				assertThat(this.servers.statuses(pair.second(), pair.first())).as(name).containsOnly(409);
			}
		}
	}

	void assertRuns(int instance, Click click, String name) {
		HttpResponse<String> plain = this.servers.send(SubmissionServers.UNGUARDED, click);
		HttpResponse<String> guarded = this.servers.send(instance, click);
		assertThat(List.of(plain.statusCode(), guarded.statusCode())).as("%s %.300s", name, guarded.body())
			.containsOnly(200);
		assertThat(guarded.body().equals(plain.body())).as("%s: the method got '%.100s'", name, guarded.body())
			.isTrue();
	}

	@Test
	void keyIsComparedAsAValue() {
		List<String> items = List.of("1, 2, 1", "1, 2, 2", "2, 1, 1", "1, null, 1", "1, \"null\", 1", "1, \"\", 1",
				"null, null, null", "12, 3, 1", "1, 23, 1", "\"a:b\", \"c\", 1", "\"a\", \"b:c\", 1");
		for (String path : List.of("/key", "/template")) {
			for (String item : items) {
				assertThat(this.servers.statuses(item(path, item, "x"), item(path, item, "y"))).as("%s %s", path, item)
					.containsExactly(200, 409);
			}
		}
		assertThat(this.servers.reports("#key")).noneMatch((report) -> report.contains("blank"));
	}

	@Test
	void keyDoesNotReplaceATokenThatTheMethodAsksFor() {
		assertThat(this.servers.statuses(item("/template?token=1", "1, 1, 1", "x"),
				item("/template?token=2", "1, 1, 1", "x"), item("/template?token=2", "1, 1, 1", "y")))
			.containsExactly(200, 200, 409);
	}

	@Test
	void emptyKeyOrUserLeavesTheComparisonToTheRequest() {
		for (String item : List.of("null, null, 1", "\"\", \"\", 1")) {
			assertThat(this.servers.statuses(item("/optional", item, "x"), item("/optional", item, "x"),
					item("/optional", item, "y"), item("/optional", item, "y").header("X-Member", "2")))
				.containsExactly(200, 409, 200, 200);
		}
	}

	private static Click item(String path, String values, String text) {
		String[] parts = values.split(", ", -1);
		return new Click(path).json("{\"product\": %s, \"variant\": %s, \"count\": %s, \"text\": \"%s\"}"
			.formatted(parts[0], parts[1], parts[2], text));
	}

	@Test
	void equalArgumentsInOtherBytesAreADuplicate() {
		Click first = new Click("/entity").json("{\"text\": \"a\", \"count\": 1}");
		Click second = new Click("/entity").json("{\"count\":1,\"text\":\"a\"}");
		assertThat(this.servers.statuses(first, second)).containsExactly(200, 409);
		assertThat(this.servers.store.findAll("", 10)).as("the duplicate keeps no lock").hasSize(2);
	}

	@Test
	void deepAndLongDocumentsAreCompared() {
		for (String document : List.of("[".repeat(300) + "0" + "]".repeat(300),
				"[" + "{\"a\": 1},\n".repeat(400_000) + "0]")) {
			Click click = new Click("/tree").json(document);
			assertThat(this.servers.statuses(click, click, new Click("/tree").json(document.replace('0', '1'))))
				.containsExactly(200, 409, 200);
		}
	}

	@Test
	void largeBodyThatOnlyTheMethodReadsRunsAndIsReported() {
		for (boolean chunked : List.of(false, true)) {
			Click click = new Click("/large").json("0123456789".repeat(300_000));
			click.chunked = chunked;
			assertRuns(0, click, "first");
			assertRuns(0, click, "second");
		}
		assertThat(this.servers.reports("#large")).singleElement().asString().contains("without a check", "1 MB");
	}

	@Test
	void onlyAnUnexplainedDifferenceIsReported() {
		Function<String, Click> vote = (user) -> new Click("/vote").header("Authorization", user)
			.header("X-Device", user);
		Stream.of("ann", "bob").forEach((user) -> this.servers.send(0, vote.apply(user)));
		assertThat(this.servers.reports("#vote")).isEmpty();
		assertThat(this.servers.send(0, vote.apply("ann").header("X-Turn", "secret")).statusCode()).isEqualTo(200);
		assertThat(this.servers.reports("#vote")).singleElement()
			.asString()
			.contains("the header 'x-turn'")
			.doesNotContain("secret", "x-device");
	}

	@Test
	void differentAddressIsReportedOnlyForEqualTokens() {
		IntFunction<Click> from = (host) -> new Click("/roam").header("X-Forwarded-For", "192.0.2." + host)
			.header("X-Real-IP", "192.0.2." + host)
			.header("CDN-Loop", "cdn");
		Stream
			.of(from.apply(1), from.apply(2), from.apply(3).header("X-Token", "ann"),
					from.apply(4).header("X-Token", "bob"))
			.forEach((click) -> this.servers.send(0, click));
		assertThat(this.servers.reports("#roam")).isEmpty();
		Click again = from.apply(5).header("X-Token", "ann").header("Cookie", "ai_session=2");
		assertThat(this.servers.send(0, again).statusCode()).isEqualTo(200);
		assertThat(this.servers.reports("#roam")).singleElement()
			.asString()
			.contains("the address 'x-forwarded-for'")
			.doesNotContain("192.0.2", "x-token");
	}

	@Test
	void correctionOfAFailedRequestIsNotReported() {
		for (String attempt : List.of("1", "2")) {
			assertThat(this.servers
				.send(0, new Click("/wrapped?code=402").header("X-Token", "ann").header("X-Card", attempt))
				.statusCode()).isEqualTo(200);
		}
		assertThat(this.servers.reports("#wrapped")).isEmpty();
	}

	@Test
	void applicationCanIgnoreMore() {
		IntFunction<Click> click = (number) -> new Click("/timestamp?timestamp=1&r=" + number)
			.header("X-Click-Number", "" + number)
			.header("Cookie", "clicks=" + number);
		assertThat(this.servers.statuses(click.apply(1), click.apply(2))).containsExactly(200, 409);
		assertThat(this.servers.statuses(new Click("/map?nonce=1&r=1"), new Click("/map?nonce=1&r=2")))
			.containsExactly(200, 409);
	}

	@Test
	void twoClicksMayTakeDifferentWays() {
		assertThat(
				this.servers.statuses(new Click("/path/1").header("Forwarded", "for=\"192.0.2.1:50001\", for=10.0.0.1"),
						new Click("/path/1").header("Forwarded", "for=\"192.0.2.1:50002\", for=10.0.0.2"),
						new Click("/path/1").header("Forwarded", "for=\"192.0.2.2:50002\"")))
			.containsExactly(200, 409, 200);
	}

	@Test
	void ownAnnotationOverridesAttributesAndABeanNamesFailures() throws IOException {
		Examples.requireIn(SubmissionContract.class, "guide/web.md", "Fit it to your application");
		for (String path : List.of("/own", "/wrapped")) {
			Click failing = new Click(path + "?code=500");
			Click working = new Click(path + "?code=200");
			assertThat(this.servers.statuses(failing, failing, working, working)).containsExactly(200, 200, 200, 409);
		}
		assertThat(this.servers.send(0, new Click("/own?code=200")).body()).isEqualTo("Not again");
	}

	@Test
	void catchAllHandlerGetsTheStatusAndOnlyTheTranslatedMessage() {
		this.servers.send(0, new Click("/path/1"));
		for (String path : List.of("/path/1", "/busy")) {
			if (path.equals("/busy")) {
				this.servers.send(0, new Click(path));
			}
			HttpResponse<String> response = this.servers.send(1, new Click(path));
			assertThat(response.statusCode()).isEqualTo(409);
			assertThat(response.body()).isEqualTo("Once is enough");
		}
	}

	record Item(String product, String variant, Integer count, String text) {
	}

	/** The server adds to what the client has sent. */
	static class Stamped {

		public final UUID id = UUID.randomUUID();

		public String text;

		public void setText(String text) {
			this.text = text;
		}

	}

	/** An argument resolver loads it, and each purchase changes it. */
	record Customer(long credits) {

		static Customer load() {
			return new Customer(System.nanoTime());
		}

	}

	record Result(int code) {
	}

	@RejectDuplicates(within = "1h")
	@Retention(RetentionPolicy.RUNTIME)
	@interface Guarded {

	}

	@RejectDuplicates(within = "1m")
	@Retention(RetentionPolicy.RUNTIME)
	@interface RepeatSubmit {

		@AliasFor(annotation = RejectDuplicates.class, attribute = "busyMessage")
		String message() default "Not again";

	}

	/** As the guide has it, for the handlers that extend it. */
	abstract static class OwnHandler {

		@ExceptionHandler
		ResponseEntity<String> busy(LockNotAcquiredException ex) {
			return ResponseEntity.status(409).body((ex.getBusyMessage() != null) ? ex.getMessage() : "Busy");
		}

	}

	/** It answers as JHipster's does. */
	@RestControllerAdvice
	static class Advice {

		@ExceptionHandler
		ResponseEntity<String> any(Exception ex) {
			return ResponseEntity.status((ex instanceof ErrorResponse error) ? error.getBody().getStatus() : 500)
				.body(((ex.getCause() != null) ? ex.getCause() : ex).getMessage());
		}

		@Bean
		SubmissionFailurePredicate failures() {
			return (result) -> result instanceof Result answer && answer.code() != 200;
		}

		@Bean
		MessageSource messageSource() {
			StaticMessageSource messages = new StaticMessageSource();
			List.of(Locale.getDefault(), Locale.GERMAN)
				.forEach((locale) -> messages.addMessage("twice", locale, "Once is enough"));
			return messages;
		}

	}

}
