package org.lockspring.internal.submission;

import java.lang.reflect.Method;
import java.security.Principal;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

import org.springframework.web.server.ServerWebExchange;

/** Finds the request of a reactive call, which has no thread of its own in WebFlux. */
public final class ReactiveSubmissions {

	private ReactiveSubmissions() {
	}

	/** Add a request to the context of the chain that serves it. */
	public static Context with(Context context, ServerWebExchange exchange) {
		return context.put(ReactiveSubmissions.class, exchange);
	}

	/**
	 * Describe a call, as {@link Submission#current} does outside of WebFlux.
	 * @param compared whether the arguments are compared. If not, a form stays unread
	 */
	public static Mono<Submission> of(Method method, @Nullable Object[] args, boolean compared) {
		return Mono.deferContextual((context) -> context.<ServerWebExchange>getOrEmpty(ReactiveSubmissions.class)
			.map((exchange) -> of(exchange, compared ? exchange.getFormData() : Mono.just(Map.of()), method, args))
			.orElseGet(() -> Mono.just(Submission.current(method, args))));
	}

	private static Mono<Submission> of(ServerWebExchange exchange, Mono<?> form, Method method,
			@Nullable Object[] args) {
		return exchange.getPrincipal()
			.mapNotNull(Principal::getName)
			.defaultIfEmpty("")
			.zipWith(form, (principal, fields) -> new Submission(new ReactiveSentRequest(exchange, principal, fields),
					method, args));
	}

}
