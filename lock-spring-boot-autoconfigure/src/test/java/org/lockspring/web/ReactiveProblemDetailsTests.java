package org.lockspring.web;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

import org.junit.jupiter.api.Tag;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.http.codec.autoconfigure.CodecsAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.error.ErrorWebFluxAutoConfiguration;
import org.springframework.boot.webflux.error.ErrorWebExceptionHandler;
import org.springframework.core.annotation.Order;
import org.springframework.test.web.reactive.server.EntityExchangeResult;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.reactive.result.method.annotation.ResponseEntityExceptionHandler;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebExceptionHandler;
import reactor.core.publisher.Mono;

@Tag("extended")
class ReactiveProblemDetailsTests extends ProblemDetailsContract {

	@Override
	String enabled() {
		return "spring.webflux.problemdetails.enabled=true";
	}

	@Override
	Class<?> problemAdvice() {
		return ProblemAdvice.class;
	}

	@Override
	List<Class<?>> lowLevelHandlers() {
		return List.of(LastHandler.class, UnorderedErrorHandler.class);
	}

	@Override
	void run(List<String> properties, List<Class<?>> beans, Consumer<Client> test) {
		new ReactiveWebApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(JacksonAutoConfiguration.class, CodecsAutoConfiguration.class,
					WebFluxAutoConfiguration.class, ErrorWebFluxAutoConfiguration.class,
					LockProblemDetailsAutoConfiguration.class))
			.withPropertyValues(properties.toArray(String[]::new))
			.withUserConfiguration(Failing.class)
			.withUserConfiguration(beans.toArray(Class<?>[]::new))
			.run((context) -> {
				WebTestClient client = WebTestClient.bindToApplicationContext(context)
					.configureClient()
					.responseTimeout(Duration.ofSeconds(30))
					.build();
				test.accept((path) -> post(client, path));
			});
	}

	private static Response post(WebTestClient client, String path) {
		EntityExchangeResult<String> result = client.post()
			.uri(path)
			.exchange()
			.expectBody(String.class)
			.returnResult();
		return new Response(result.getStatus().value(), String.valueOf(result.getResponseHeaders().getContentType()),
				Objects.toString(result.getResponseBody(), ""));
	}

	private static Mono<Void> answer(ServerWebExchange exchange) {
		exchange.getResponse().setRawStatusCode(OWN);
		return exchange.getResponse().setComplete();
	}

	@ControllerAdvice
	static class ProblemAdvice extends ResponseEntityExceptionHandler {

	}

	/** With a larger order, Spring Boot's error handler would never let it run. */
	@Order(-1)
	static class LastHandler implements WebExceptionHandler {

		@Override
		public Mono<Void> handle(ServerWebExchange exchange, Throwable ex) {
			return answer(exchange);
		}

	}

	static class UnorderedErrorHandler implements ErrorWebExceptionHandler {

		@Override
		public Mono<Void> handle(ServerWebExchange exchange, Throwable ex) {
			return answer(exchange);
		}

	}

}
