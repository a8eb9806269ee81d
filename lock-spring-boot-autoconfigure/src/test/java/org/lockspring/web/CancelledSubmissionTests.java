package org.lockspring.web;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.annotation.RejectDuplicates;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockR2dbcAutoConfiguration;
import org.lockspring.memory.MemoryLockBackend;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.SignalType;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.http.codec.autoconfigure.CodecsAutoConfiguration;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.WebFilter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** A browser closes the connection of the first click, and sends the second. */
@Tag("slow")
class CancelledSubmissionTests {

	private final MemoryLockBackend store = new MemoryLockBackend();

	private ConfigurableApplicationContext application;

	private Orders orders;

	private int port;

	@BeforeEach
	void start() {
		this.application = new SpringApplicationBuilder(Application.class, DuplicatesContract.Locks.class)
			.web(WebApplicationType.REACTIVE)
			.initializers((context) -> context.getBeanFactory().registerSingleton("store", this.store))
			.properties("spring.main.banner-mode=off", "server.address=127.0.0.1", "server.port=0",
					"server.shutdown=immediate")
			.run();
		this.orders = this.application.getBean(Orders.class);
		this.port = this.application.getEnvironment().getProperty("local.server.port", Integer.class);
		this.orders.database.sql("CREATE TABLE orders (id INT)").then().block();
	}

	@AfterEach
	void stop() {
		this.application.close();
	}

	@Test
	void callThatRollsBackFreesItsLocks() throws IOException {
		clickAndLeave("/transaction");
		await().until(() -> this.orders.cancelled.isDone() && this.store.findAll("", 1).isEmpty());
		this.orders.open.complete(true);
		assertThat(click("/transaction")).isEqualTo(200);
		assertThat(stored()).isOne();
	}

	@ParameterizedTest
	@ValueSource(strings = { "/before", "/after", "/second-transaction", "/many" })
	void anyOtherCallGoesOnAndStoresItsOrderOnce(String path) throws IOException {
		clickAndLeave(path);
		assertThat(click(path)).isEqualTo(409);
		assertThat(this.orders.cancelled).isNotDone();
		this.orders.open.complete(true);
		await().until(() -> stored() == 1);
		assertThat(click(path)).isEqualTo(409);
		if (path.equals("/many")) {
			await().until(this.orders.cancelled::isDone);
		}
	}

	@Test
	void callThatFailsAfterItsClientHasLeftCanBeSentAgain() throws IOException {
		clickAndLeave("/before");
		this.orders.open.completeExceptionally(new IllegalStateException("Sold out"));
		await().until(() -> click("/before") == 500);
	}

	@Test
	void callIsCancelledWhenDuplicatesAreNoLongerRejected() throws IOException {
		clickAndLeave("/short");
		await().until(this.orders.cancelled::isDone);
		this.orders.open.complete(true);
		await().until(() -> click("/short") == 200);
	}

	private void clickAndLeave(String path) throws IOException {
		try (Socket socket = send(path)) {
			await().until(this.orders.waiting::isDone);
			assertThat(socket.getInputStream().available()).isZero();
		}
		await().until(this.orders.left::isDone);
	}

	private int click(String path) throws IOException {
		try (Socket socket = send(path)) {
			return Integer
				.parseInt(new String(socket.getInputStream().readNBytes(12), StandardCharsets.UTF_8).substring(9));
		}
	}

	private Socket send(String path) throws IOException {
		Socket socket = new Socket(InetAddress.getLoopbackAddress(), this.port);
		socket.setSoTimeout(60_000);
		socket.getOutputStream()
			.write("POST %s HTTP/1.1\r\nHost: shop.example\r\nContent-Length: 0\r\n\r\n".formatted(path)
				.getBytes(StandardCharsets.UTF_8));
		return socket;
	}

	private long stored() {
		return this.orders.database.sql("SELECT * FROM orders").fetch().all().count().block();
	}

	@ImportAutoConfiguration({ AopAutoConfiguration.class, NettyReactiveWebServerAutoConfiguration.class,
			HttpHandlerAutoConfiguration.class, WebFluxAutoConfiguration.class, CodecsAutoConfiguration.class,
			TransactionAutoConfiguration.class, LockFencingAutoConfiguration.class, LockR2dbcAutoConfiguration.class })
	@Import({ Orders.class, Handlers.class })
	static class Application {

		@Bean
		ConnectionFactory connectionFactory() {
			return ConnectionFactories.get("r2dbc:h2:mem:///" + UUID.randomUUID() + "?options=DB_CLOSE_DELAY=-1");
		}

		@Bean
		WebFilter departures(Orders orders) {
			return (exchange, chain) -> chain.filter(exchange).doFinally((signal) -> {
				if (signal == SignalType.CANCEL) {
					orders.left.complete(true);
				}
			});
		}

	}

	static class Orders {

		final CompletableFuture<Boolean> waiting = new CompletableFuture<>();

		final CompletableFuture<Boolean> open = new CompletableFuture<>();

		final CompletableFuture<Boolean> left = new CompletableFuture<>();

		final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();

		final DatabaseClient database;

		Orders(ConnectionFactory connections) {
			this.database = DatabaseClient.create(connections);
		}

		Mono<Void> insert() {
			return this.database.sql("INSERT INTO orders VALUES (1)").then();
		}

		Mono<Void> pause() {
			return Mono.fromFuture(this.open, true)
				.doOnSubscribe((subscription) -> this.waiting.complete(true))
				.doOnCancel(() -> this.cancelled.complete(true))
				.then();
		}

	}

	@RestController
	static class Handlers {

		private final Orders orders;

		private final TransactionalOperator transactions;

		Handlers(Orders orders, ReactiveTransactionManager manager) {
			this.orders = orders;
			this.transactions = TransactionalOperator.create(manager);
		}

		@PostMapping("/transaction")
		@RejectDuplicates(within = "1h")
		@Transactional
		public Mono<Void> transaction() {
			return this.orders.insert().then(this.orders.pause());
		}

		@PostMapping("/before")
		@RejectDuplicates(within = "1h")
		public Mono<Void> before() {
			return this.orders.pause().then(this.orders.insert());
		}

		@PostMapping("/after")
		@RejectDuplicates(within = "1h")
		public Mono<Void> after() {
			return this.orders.insert().then(this.orders.pause());
		}

		@PostMapping("/second-transaction")
		@RejectDuplicates(within = "1h")
		public Mono<Void> second() {
			return this.transactions.transactional(this.orders.insert())
				.then(this.transactions.transactional(this.orders.pause()));
		}

		@PostMapping("/many")
		@RejectDuplicates(within = "1h")
		public Flux<String> many() {
			return before().thenMany(Flux.just("first").concatWith(Flux.never()))
				.doOnCancel(() -> this.orders.cancelled.complete(true));
		}

		@PostMapping("/short")
		@RejectDuplicates(within = "1s")
		public Mono<Void> shortWindow() {
			return before();
		}

	}

}
