package org.lockspring.web;

import java.security.Principal;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.http.codec.autoconfigure.CodecsAutoConfiguration;
import org.springframework.boot.reactor.netty.NettyReactiveWebServerFactory;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.multipart.FilePart;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebSession;

import static org.assertj.core.api.Assertions.assertThatException;

@Tag("extended")
class ReactiveDuplicatesTests extends DuplicatesContract {

	@Override
	WebApplicationType type() {
		return WebApplicationType.REACTIVE;
	}

	@Override
	Class<?> application() {
		return Application.class;
	}

	@Test
	void suspendingFunctionIsProtected() {
		assertDifferent(post("/suspending", JSON, "{\"text\": \"a\"}"), post("/suspending", JSON, "{\"text\": \"b\"}"));
		assertRepeatable(post("/suspending", JSON, "{\"text\": \"\"}"), 400);
	}

	@Test
	void methodThatCannotWorkStopsTheApplication() {
		assertThatException().isThrownBy(() -> builder().sources(Blocking.class).run().close())
			.withStackTraceContaining("Return a Mono");
		assertThatException().isThrownBy(() -> builder().sources(Uploading.class).run().close())
			.withStackTraceContaining("cannot compare a stream");
	}

	@ImportAutoConfiguration({ NettyReactiveWebServerAutoConfiguration.class, HttpHandlerAutoConfiguration.class,
			WebFluxAutoConfiguration.class, CodecsAutoConfiguration.class })
	// Spring Boot 3 would choose Tomcat, which can drop the connection of an early error
	@Import({ NettyReactiveWebServerFactory.class, Orders.class, SuspendingComments.class })
	static class Application {

		@Bean
		@org.springframework.core.annotation.Order(0)
		WebFilter login() {
			return (exchange,
					chain) -> chain.filter(exchange.mutate()
						.principal(Mono.justOrEmpty(exchange.getRequest().getHeaders().getFirst("Login"))
							.<Principal>map((name) -> () -> name))
						.build());
		}

	}

	@RestController
	static class Orders {

		private final Latch latch;

		Orders(Latch latch) {
			this.latch = latch;
		}

		@PostMapping("/orders")
		@RejectDuplicates(within = "1h")
		public Flux<String> place(@RequestBody Order order, WebSession session) {
			return Flux.just("one", "two");
		}

		@PostMapping("/entity")
		@RejectDuplicates(within = "1h")
		public Mono<Void> entity(HttpEntity<Order> order, ServerHttpRequest request) {
			return Mono.empty();
		}

		@PostMapping("/form")
		@RejectDuplicates(within = "1h")
		public Mono<Void> form(ServerWebExchange exchange) {
			return Mono.empty();
		}

		@PostMapping("/likes/{id}")
		@RejectDuplicates(within = "1h")
		public Mono<Void> like(@PathVariable String id) {
			return Mono.empty();
		}

		@PostMapping("/votes")
		@RejectDuplicates(within = "1h")
		public Mono<Void> vote() {
			return Mono.empty();
		}

		@PostMapping("/answer")
		@RejectDuplicates(within = "1h")
		public Mono<ResponseEntity<Void>> later(String how) {
			return Mono.fromSupplier(() -> answer(how));
		}

		@PostMapping("/status")
		@RejectDuplicates(within = "1h")
		public Mono<Void> status(ServerHttpResponse response) {
			return Mono.fromRunnable(() -> response.setRawStatusCode(402));
		}

		@PostMapping("/slow")
		@RejectDuplicates(within = "10ms")
		public Mono<String> slow() {
			return Mono.fromFuture(this.latch::pass);
		}

		@PostMapping("/carts")
		@RejectDuplicates(within = "1h", user = "#user", key = "#cart")
		@DistributedLock("carts")
		public Mono<String> checkOut(String user, String cart, String note) {
			return Mono.just(CurrentLock.lease().key());
		}

	}

	static class Blocking {

		@RejectDuplicates
		public void run() {
		}

	}

	static class Uploading {

		@RejectDuplicates
		public Mono<Void> upload(FilePart file) {
			return Mono.empty();
		}

	}

}
