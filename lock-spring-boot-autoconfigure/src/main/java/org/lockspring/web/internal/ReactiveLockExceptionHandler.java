package org.lockspring.web.internal;

import java.net.URI;
import java.util.List;
import java.util.Map;

import reactor.core.publisher.Mono;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.Ordered;
import org.springframework.core.ResolvableType;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.codec.HttpMessageWriter;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebExceptionHandler;

/**
 * Answers a request that a lock has refused with a problem detail, in Spring WebFlux. It
 * is not an advice, so that every exception handler of the application comes first.
 *
 * @since 0.1.0
 */
public final class ReactiveLockExceptionHandler implements WebExceptionHandler, Ordered, AopInfrastructureBean {

	private static final ResolvableType PROBLEM = ResolvableType.forClass(ProblemDetail.class);

	private final List<HttpMessageWriter<?>> writers;

	private final ResponseRules rules;

	/** Create a handler, given all message writers of the server. */
	public ReactiveLockExceptionHandler(List<HttpMessageWriter<?>> writers, ResponseRules rules) {
		this.rules = rules;
		this.writers = writers.stream()
			.filter((writer) -> writer.canWrite(PROBLEM, MediaType.APPLICATION_PROBLEM_JSON))
			.toList();
	}

	/**
	 * Return the order of Spring Boot's error handler, which answers every exception.
	 * Among handlers of this order, the one that is registered first wins.
	 * @return -1
	 */
	@Override
	public int getOrder() {
		return -1;
	}

	@Override
	@SuppressWarnings("unchecked") // the writer has accepted the type
	public Mono<Void> handle(ServerWebExchange exchange, Throwable ex) {
		ServerHttpResponse response = exchange.getResponse();
		ProblemDetail problem = LockProblems.of(ex, this.rules,
				(code) -> ReactiveBusyResponses.translate(code, exchange));
		if (problem == null || response.isCommitted()) {
			return Mono.error(ex);
		}
		String path = exchange.getRequest().getPath().value();
		LockProblems.log(exchange.getRequest().getMethod().name(), path, problem, ex);
		if (this.writers.isEmpty() || !LockProblems.isBody(ex, this.rules)) {
			// Spring Boot's error handler follows, and renders the error page
			return Mono
				.error(new ResponseStatusException(HttpStatusCode.valueOf(problem.getStatus()), problem.getDetail()));
		}
		problem.setInstance(URI.create(path));
		response.setRawStatusCode(problem.getStatus());
		// The headers may describe the body that the controller was about to send
		response.getHeaders().clearContentHeaders();
		return ((HttpMessageWriter<ProblemDetail>) this.writers.get(0)).write(Mono.just(problem), PROBLEM,
				MediaType.APPLICATION_PROBLEM_JSON, response, Map.of());
	}

}
