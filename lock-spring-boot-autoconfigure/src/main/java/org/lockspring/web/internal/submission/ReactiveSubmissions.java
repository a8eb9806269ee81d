package org.lockspring.web.internal.submission;

import java.security.Principal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.codec.multipart.FilePart;
import org.springframework.http.codec.multipart.Part;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.web.server.ServerWebExchange;

/** Finds the request of a reactive call, which has no thread of its own in WebFlux. */
public final class ReactiveSubmissions {

	private ReactiveSubmissions() {
	}

	/**
	 * Return what lets the guard see the bodies of requests. A filter would be too late
	 * for forms, which the exchange reads from the request that it was created with.
	 */
	public static HttpHandlerDecoratorFactory digesting(SubmissionRules rules) {
		return (handler) -> (request, response) -> {
			if (!rules.hasGuards()
					|| !BodyDigest.mayHaveBody(request.getMethod().name(), request.getHeaders().getContentLength())) {
				return handler.handle(request, response);
			}
			ReactiveDigestedRequest digested = new ReactiveDigestedRequest(request, rules);
			// An exchange shares its attributes with a copy, but not with a decorator
			return handler.handle(digested.mutate().build(), response)
				.contextWrite((context) -> context.put(ReactiveDigestedRequest.class, digested));
		};
	}

	/** Add a request to the context of the chain that serves it. */
	public static Context with(Context context, ServerWebExchange exchange) {
		context.<ReactiveDigestedRequest>getOrEmpty(ReactiveDigestedRequest.class)
			.ifPresent((digested) -> digested.serve(exchange));
		return context.put(ReactiveSubmissions.class, exchange);
	}

	/**
	 * Describe a call, as {@link Submission#current} does outside of WebFlux.
	 * @param compared whether the content is compared. If not, the body stays unread
	 */
	static Mono<Submission> of(GuardedMethod method, @Nullable Object[] args, boolean compared) {
		return Mono.deferContextual((context) -> {
			ServerWebExchange exchange = context.getOrDefault(ReactiveSubmissions.class, null);
			if (exchange == null) {
				return Mono.just(Submission.current(method, args));
			}
			ReactiveDigestedRequest digested = context.getOrDefault(ReactiveDigestedRequest.class, null);
			return exchange.getPrincipal()
				.mapNotNull(Principal::getName)
				.defaultIfEmpty("")
				.map((principal) -> new ReactiveSentRequest(exchange, principal,
						(digested != null) ? digested.digest() : null, Map.of(), Map.of()))
				.flatMap((request) -> compared ? read(request, digested, method) : Mono.just(request))
				.map((request) -> new Submission(request, method, args));
		});
	}

	private static Mono<ReactiveSentRequest> read(ReactiveSentRequest request,
			@Nullable ReactiveDigestedRequest digested, GuardedMethod method) {
		ServerWebExchange exchange = request.exchange();
		// Both are empty for another content type
		Mono<ReactiveSentRequest> parsed = Mono.defer(() -> exchange.getFormData()
			.zipWith(uploads(exchange), (form, uploads) -> new ReactiveSentRequest(exchange, request.principal(),
					request.digest(), form, uploads)));
		return ((digested != null) ? digested.readAhead() : Mono.empty())
			.then(Mono.defer(() -> (method.bound().body() || (digested != null && digested.isStreamed()))
					? Mono.just(request) : parsed))
			.onErrorReturn(request);
	}

	private static Mono<Map<String, List<Object>>> uploads(ServerWebExchange exchange) {
		return exchange.getMultipartData()
			.flatMapIterable(Map::values)
			.concatMapIterable(Function.identity())
			.concatMap((part) -> digest(part).map((digest) -> Map.entry(part.name(), digest)))
			.<Map<String, List<Object>>>collect(HashMap::new, (uploads,
					part) -> uploads.computeIfAbsent(part.getKey(), (name) -> new ArrayList<>()).add(part.getValue()));
	}

	private static Mono<List<Object>> digest(Part part) {
		return part.content().collect(ValueDigest::sha256, (digest, buffer) -> {
			try (DataBuffer.ByteBufferIterator bytes = buffer.readableByteBuffers()) {
				bytes.forEachRemaining(digest::update);
			}
			DataBufferUtils.release(buffer);
		}).map((digest) -> List.of((part instanceof FilePart file) ? file.filename() : "", digest.digest()));
	}

}
