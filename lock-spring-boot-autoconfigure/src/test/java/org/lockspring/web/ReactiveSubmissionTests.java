package org.lockspring.web;

import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.List;
import java.util.Locale;
import java.util.Map;

import io.r2dbc.spi.Result;
import org.aopalliance.aop.Advice;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.web.SubmissionPairs.Handler;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.http.codec.autoconfigure.CodecsAutoConfiguration;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.Order;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.validation.BindingResult;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RequestPart;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.BindingContext;
import org.springframework.web.reactive.config.WebFluxConfigurer;
import org.springframework.web.reactive.result.method.SyncHandlerMethodArgumentResolver;
import org.springframework.web.reactive.result.method.annotation.ArgumentResolverConfigurer;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;

class ReactiveSubmissionTests extends SubmissionContract {

	@Override
	WebApplicationType type() {
		return WebApplicationType.REACTIVE;
	}

	@Override
	Class<?> application() {
		return Application.class;
	}

	@Override
	List<Handler> handlers() {
		return List.of(Handler.json("/many", true), Handler.upload("/part", true));
	}

	@ImportAutoConfiguration({ NettyReactiveWebServerAutoConfiguration.class, HttpHandlerAutoConfiguration.class,
			WebFluxAutoConfiguration.class, CodecsAutoConfiguration.class })
	@Import({ Handlers.class, Own.class, Shop.class, Advice.class })
	static class Application {

		@Bean
		@Order(0)
		WebFilter login() {
			return new ReactiveDuplicatesTests.Application().login();
		}

	}

	@RestController
	static class Own extends OwnHandler {

		@PostMapping("/own")
		@RepeatSubmit
		public Mono<Result> own(int code) {
			return Mono.just(new Result(code));
		}

	}

	static class Shop {

		@Guarded
		public Mono<String> order(String part) {
			return Mono.just(part);
		}

	}

	static class Resolver implements SyncHandlerMethodArgumentResolver {

		@Override
		public boolean supportsParameter(MethodParameter parameter) {
			return parameter.getParameterType() == Customer.class;
		}

		@Override
		public Object resolveArgumentValue(MethodParameter parameter, BindingContext binding,
				ServerWebExchange exchange) {
			return Customer.load();
		}

	}

	@RestController
	static class Handlers implements WebFluxConfigurer {

		private final Shop shop;

		Handlers(Shop shop) {
			this.shop = shop;
		}

		@Override
		public void configureArgumentResolvers(ArgumentResolverConfigurer resolvers) {
			resolvers.addCustomResolver(new Resolver());
		}

		@PostMapping("/buy")
		@Guarded
		public Mono<String> buy(Customer customer, @RequestBody Item item) {
			return Mono.just(item.text());
		}

		@PostMapping("/entity")
		@Guarded
		public Mono<String> entity(HttpEntity<Item> item) {
			return Mono.just(item.getBody().text());
		}

		@PostMapping("/stamped")
		@Guarded
		public Mono<String> stamped(@RequestBody Stamped item) {
			return Mono.just(item.text);
		}

		@PostMapping("/nothing")
		@Guarded
		public Mono<String> nothing() {
			return Mono.just("done");
		}

		@PostMapping("/vote")
		@Guarded
		public Mono<String> vote() {
			return Mono.just("done");
		}

		@PostMapping("/roam")
		@Guarded
		public Mono<String> roam() {
			return Mono.just("done");
		}

		@PostMapping("/bean")
		@Guarded
		public Mono<String> bean(Item item) {
			return Mono.just(item.text());
		}

		@PostMapping("/loaded")
		@Guarded
		public Mono<String> loaded(@ModelAttribute Stamped item, BindingResult errors) {
			return Mono.just(item.text);
		}

		@PostMapping("/timestamp")
		@Guarded
		public Mono<String> timestamp(Customer customer, @RequestParam String timestamp) {
			return Mono.just(timestamp);
		}

		@PostMapping("/map")
		@Guarded
		public Mono<String> map(@RequestParam Map<String, String> all) {
			return Mono.just(all.get("nonce"));
		}

		@PostMapping("/path/{id}")
		@Guarded
		public Mono<String> path(@PathVariable String id, Locale locale, Principal user) {
			return Mono.just(id);
		}

		@PostMapping("/header")
		@Guarded
		public Mono<String> header(@RequestHeader("X-Order-Time") String time) {
			return Mono.just(time);
		}

		@PostMapping("/cookie")
		@Guarded
		public Mono<String> cookie(@CookieValue("_gid") String id) {
			return Mono.just(id);
		}

		@PostMapping("/tree")
		@Guarded
		public Mono<String> tree(@RequestBody Object tree) {
			return Mono.just("done");
		}

		@PostMapping("/unread")
		@Guarded
		public Mono<String> unread(ServerWebExchange request) {
			return Mono.just("done");
		}

		@PostMapping("/key")
		@RejectDuplicates(within = "1h", key = "{#item.product, #item.variant, #item.count}")
		public Mono<String> key(@RequestBody Item item) {
			return Mono.just("" + item.product());
		}

		@PostMapping("/template")
		@RejectDuplicates(within = "1h", key = "#{#item.product}:#{#item.variant}#{#item.count}")
		public Mono<String> template(@RequestBody Item item, @RequestParam(required = false) String token) {
			return Mono.just("done");
		}

		@PostMapping("/optional")
		@RejectDuplicates(within = "1h", key = "#item.product.trim()", user = "u:#{#item.variant}")
		public Mono<String> optional(@RequestBody Item item) {
			return Mono.just("done");
		}

		@PostMapping("/wrapped")
		@Guarded
		public Mono<ResponseEntity<Result>> wrapped(int code) {
			return Mono.just(ResponseEntity.ok(new Result(code)));
		}

		@PostMapping("/busy")
		@DistributedLock(key = "export", ttl = "1h", minHold = "1h", busyMessage = "twice")
		public Mono<String> busy() {
			return Mono.just("done");
		}

		@PostMapping("/request")
		@Guarded
		public Mono<String> request(ServerWebExchange exchange) {
			return text(exchange.getRequest().getBody());
		}

		@PostMapping("/large")
		@Guarded
		public Mono<String> large(ServerHttpRequest request) {
			return text(request.getBody());
		}

		@PostMapping("/fields")
		@Guarded
		public Mono<String> fields(ServerWebExchange exchange) {
			return exchange.getFormData().map((form) -> form + " " + exchange.getRequest().getAttributes().isEmpty());
		}

		@PostMapping("/many")
		@Guarded
		public Flux<String> many(@RequestBody Item item) {
			return Flux.range(0, 3).map((number) -> number + item.text());
		}

		@PostMapping("/service")
		public Mono<String> service(@RequestBody Item item) {
			return this.shop.order("first").then(this.shop.order(item.text()));
		}

		@PostMapping("/upload")
		@Guarded
		public Mono<String> upload(ServerWebExchange exchange) {
			return exchange.getMultipartData().flatMap((parts) -> text(parts.getFirst("file").content()));
		}

		@PostMapping("/part")
		@Guarded
		public Mono<String> part(@RequestPart String file) {
			return Mono.just(file);
		}

		private static Mono<String> text(Flux<DataBuffer> content) {
			return DataBufferUtils.join(content).map((buffer) -> {
				String text = buffer.toString(StandardCharsets.UTF_8);
				DataBufferUtils.release(buffer);
				return text;
			});
		}

	}

}
