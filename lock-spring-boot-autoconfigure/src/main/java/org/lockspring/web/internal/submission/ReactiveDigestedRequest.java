package org.lockspring.web.internal.submission;

import java.util.List;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.web.server.ServerWebExchange;

/**
 * A request of WebFlux whose body is digested while it is read. If the guard has to read
 * the body itself, the handler still gets all of it.
 */
final class ReactiveDigestedRequest extends ServerHttpRequestDecorator {

	private final BodyDigest digest;

	private volatile @Nullable ServerWebExchange exchange;

	private volatile boolean started;

	private volatile @Nullable Flux<byte[]> ahead;

	ReactiveDigestedRequest(ServerHttpRequest request, SubmissionRules rules) {
		super(request);
		this.digest = new BodyDigest(() -> {
			ServerWebExchange served = this.exchange;
			return rules.mayGuard((served != null) ? served.getAttribute(ReactiveSentRequest.HANDLER) : null);
		});
	}

	void serve(ServerWebExchange exchange) {
		this.exchange = exchange;
	}

	BodyDigest digest() {
		return this.digest;
	}

	/** Return whether parsing the body now would take it away from the handler. */
	boolean isStreamed() {
		// The parser of parts stops before the end of the body
		return this.digest.isRunning() && (this.ahead != null || !this.started);
	}

	@Override
	public Flux<DataBuffer> getBody() {
		return Flux.defer(() -> {
			Flux<byte[]> read = this.ahead;
			return (read != null) ? read.map(DefaultDataBufferFactory.sharedInstance::wrap) : source();
		});
	}

	private Flux<DataBuffer> source() {
		this.started = true;
		return super.getBody().doOnNext((buffer) -> {
			try (DataBuffer.ByteBufferIterator parts = buffer.readableByteBuffers()) {
				parts.forEachRemaining(this.digest::update);
			}
		}).doOnComplete(this.digest::end);
	}

	/** Read the body up to a limit, unless somebody has begun to. */
	Mono<Void> readAhead() {
		if (this.started || getHeaders().getContentLength() > BodyDigest.MAX_READ_AHEAD) {
			return Mono.empty();
		}
		return source().map(ReactiveDigestedRequest::copy)
			.bufferUntil((bytes) -> this.digest.size() > BodyDigest.MAX_READ_AHEAD)
			.<Void>switchOnFirst((first, all) -> {
				List<byte[]> start = first.get();
				// A whole body serves both the parser of forms and the handler
				this.ahead = first.isOnComplete() ? Flux.empty()
						: (start != null && this.digest.size() <= BodyDigest.MAX_READ_AHEAD) ? Flux.fromIterable(start)
								: all.concatMapIterable(Function.identity(), 1);
				return Mono.empty();
			}, false)
			.then();
	}

	private static byte[] copy(DataBuffer buffer) {
		byte[] bytes = new byte[buffer.readableByteCount()];
		DataBufferUtils.release(buffer.read(bytes));
		return bytes;
	}

}
