package org.lockspring.web;

import java.text.MessageFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockFailures;
import org.lockspring.LockFailures.Failure;
import org.lockspring.LockHolder;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.web.internal.FencedRequests;

import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.MessageSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.AbstractMessageSource;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;

import static org.assertj.core.api.Assertions.assertThat;

/** The responses to lock failures, which are the same in Spring MVC and WebFlux. */
@ExtendWith(OutputCaptureExtension.class)
abstract class ProblemDetailsContract {

	/** The status of every handler that belongs to the application. */
	static final int OWN = 418;

	/** Return the property that enables Spring's problem details. */
	abstract String enabled();

	/** Return a subclass of {@code ResponseEntityExceptionHandler}. */
	abstract Class<?> problemAdvice();

	/** Return the handlers that are no advice, each of which answers all exceptions. */
	abstract List<Class<?>> lowLevelHandlers();

	abstract void run(List<String> properties, List<Class<?>> beans, Consumer<Client> test);

	@Test
	void answersEveryFailureWithoutItsMessage() {
		run(List.of(enabled()), List.of(), (client) -> {
			for (Failure failure : LockFailures.all()) {
				for (String path : List.of("/now/" + failure.name(), "/later/" + failure.name())) {
					Response response = client.post(path);
					assertThat(response.status()).as(path).isEqualTo(failure.status());
					assertThat(response.body()).as(path).doesNotContain(LockFailures.SECRET);
					if (failure.status() != 500) {
						assertThat(response.contentType()).isEqualTo("application/problem+json");
						Map<String, Object> problem = JsonParserFactory.getJsonParser().parseMap(response.body());
						String version = SpringBootVersion.getVersion();
						if (version.startsWith("3.")) {
							assertThat(problem.remove("type")).isEqualTo("about:blank");
						}
						// From Spring Boot 4.2, Spring MVC leaves it out
						if (version.matches("(3|4[.][01])[.].*") || problem.containsKey("instance")) {
							assertThat(problem.remove("instance")).isEqualTo(path);
						}
						assertThat(problem).containsOnlyKeys("title", "status", "detail")
							.containsEntry("title", failure.title());
					}
				}
			}
		});
	}

	@Test
	void logsTheCauseOfAnOutageButNoBusyLock(CapturedOutput output) {
		run(List.of(enabled()), List.of(), (client) -> {
			client.post("/now/busy");
			client.post("/now/outage");
			client.post("/now/blocked");
		});
		assertThat(output).doesNotContain("/now/blocked")
			.containsPattern("ERROR.*POST /now/outage gets status 503")
			.contains("LockUnavailableException: secret", "Caused by: java.lang.IllegalStateException: secret")
			.doesNotContain("LockNotAcquiredException");
	}

	@Test
	void hasTheSameStatusWithoutProblemDetails() {
		run(List.of(), List.of(), (client) -> {
			for (Failure failure : LockFailures.all()) {
				for (String path : List.of("/now/" + failure.name(), "/later/" + failure.name())) {
					Response response = client.post(path);
					assertThat(response.status()).as(path).isEqualTo(failure.status());
					assertThat(response.contentType()).as(path).isNotEqualTo("application/problem+json");
					assertThat(response.body()).as(path).doesNotContain(LockFailures.SECRET);
				}
			}
		});
	}

	@Test
	void invitesNoRetryIfADatabaseCanCommitUnseen() {
		run(List.of(), List.of(JdbcDataSource.class), (client) -> {
			assertThat(client.post("/now/outage").status()).isEqualTo(500);
			assertThat(client.post("/later/outage").status()).isEqualTo(500);
			assertThat(client.post("/now/busy").status()).isEqualTo(409);
		});
		assertStatus(List.of(enabled()), List.of(JdbcDataSource.class), "outage", 500);
	}

	@Test
	void showsTheMessageOfTheLockEvenWithoutProblemDetails() {
		for (List<String> properties : List.of(List.of(enabled()), List.<String>of())) {
			run(properties, List.of(Messages.class), (client) -> {
				assertThat(detail(client.post("/message/text"))).isEqualTo(Failing.TEXT);
				assertThat(detail(client.post("/message/code"))).isEqualTo("It's translated");
			});
		}
	}

	private static Object detail(Response response) {
		assertThat(response.status()).isEqualTo(409);
		assertThat(response.contentType()).isEqualTo("application/problem+json");
		assertThat(response.body()).doesNotContain(LockFailures.SECRET);
		return JsonParserFactory.getJsonParser().parseMap(response.body()).get("detail");
	}

	@Test
	void aCatchAllAdviceWinsOverTheMessage() {
		run(List.of(), List.of(CatchAll.class),
				(client) -> assertThat(client.post("/message/text").status()).isEqualTo(OWN));
	}

	@Test
	void canBeSwitchedOff() {
		assertStatus(List.of(enabled(), "lock.problem-details.enabled=no"), List.of(), "busy", 500);
		assertStatus(List.of("lock.problem-details.enabled=false"), List.of(), "busy", 500);
	}

	@Test
	void anAdviceOfTheApplicationEnablesProblemDetails() {
		assertStatus(List.of(), List.of(problemAdvice()), "busy", 409);
	}

	@Test
	void aCatchAllAdviceWins() {
		assertStatus(List.of(enabled()), List.of(CatchAll.class), "busy", OWN);
		assertStatus(List.of(), List.of(CatchAll.class), "busy", OWN);
	}

	@Test
	void aHandlerOfTheWrapperWins() {
		run(List.of(enabled()), List.of(WrapperAdvice.class), (client) -> {
			assertThat(client.post("/now/awaited").status()).isEqualTo(OWN);
			assertThat(client.post("/now/lost").status()).isEqualTo(503);
		});
	}

	@Test
	void aLowLevelHandlerWins() {
		lowLevelHandlers().forEach((handler) -> assertStatus(List.of(enabled()), List.of(handler), "busy", OWN));
	}

	@Test
	void aSenderKeepsItsAnswer() {
		run(List.of(enabled()), List.of(FencedRequests.class),
				(client) -> assertThat(client.post("/now/sender").body()).contains("Fencing token stale"));
	}

	private void assertStatus(List<String> properties, List<Class<?>> beans, String failure, int status) {
		run(properties, beans,
				(client) -> assertThat(client.post("/now/" + failure).status()).as("%s", beans).isEqualTo(status));
	}

	interface Client {

		Response post(String path);

	}

	record Response(int status, String contentType, String body) {

	}

	@RestController
	static class Failing {

		static final String TEXT = "It's {0} #{1 + 1} \"<b>\" 请稍候";

		@PostMapping("/message/{kind}")
		String message(@PathVariable String kind) {
			throw new LockNotAcquiredException(LockFailures.SECRET, LockFailures.SECRET,
					new LockHolder(LockFailures.SECRET, null, null), kind.equals("text") ? TEXT : "order.busy");
		}

		@PostMapping("/now/{name}")
		String now(@PathVariable String name) throws Exception {
			throw exception(name);
		}

		@PostMapping("/later/{name}")
		CompletableFuture<String> later(@PathVariable String name) {
			// As for a stage that depends on the failed one
			return CompletableFuture.failedFuture(new CompletionException(exception(name)));
		}

		private static Exception exception(String name) {
			return LockFailures.all()
				.stream()
				.filter((failure) -> failure.name().equals(name))
				.findFirst()
				.orElseThrow()
				.exception();
		}

	}

	static class Messages {

		@Bean
		MessageSource messageSource() {
			return new AbstractMessageSource() {

				@Override
				protected MessageFormat resolveCode(String code, Locale locale) {
					return code.equals("order.busy") ? new MessageFormat("It''s translated") : null;
				}

			};
		}

	}

	@RestControllerAdvice
	static class CatchAll {

		@ExceptionHandler(Exception.class)
		ResponseEntity<Void> handle() {
			return ResponseEntity.status(OWN).build();
		}

	}

	@RestControllerAdvice
	static class WrapperAdvice {

		@ExceptionHandler(ExecutionException.class)
		ResponseEntity<Void> handle() {
			return ResponseEntity.status(OWN).build();
		}

	}

}
