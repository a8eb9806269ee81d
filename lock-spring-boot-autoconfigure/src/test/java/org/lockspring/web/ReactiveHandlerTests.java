package org.lockspring.web;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.CurrentLock;
import org.lockspring.annotation.RequiresFencingToken;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.autoconfigure.LockR2dbcAutoConfiguration;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.http.codec.autoconfigure.CodecsAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.reactor.autoconfigure.ReactorAutoConfiguration;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.MediaType;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.RouterFunctions;
import org.springframework.web.reactive.function.server.ServerResponse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Handlers of Spring WebFlux, whose clients hold a lock or have lost it. */
@Tag("slow")
@UsesServer("h2")
@SpringBootTest(classes = ReactiveHandlerTests.Application.class,
		webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
		properties = { "spring.main.web-application-type=reactive", "spring.reactor.context-propagation=auto",
				"lock.efficiency.backend=memory", "lock.correctness.backend=memory" })
class ReactiveHandlerTests {

	private static final AtomicInteger ids = new AtomicInteger();

	private static final ExecutorService clients = Executors.newCachedThreadPool();

	private final int id = ids.incrementAndGet();

	private final Warehouse.HeldSteps steps;

	private final JdbcTemplate jdbc;

	private final WebTestClient client;

	@Autowired
	ReactiveHandlerTests(Warehouse.HeldSteps steps, JdbcTemplate jdbc, @LocalServerPort int port) {
		this.steps = steps;
		this.jdbc = jdbc;
		this.client = WebTestClient.bindToServer()
			.baseUrl("http://localhost:" + port)
			.responseTimeout(Duration.ofSeconds(30))
			.build();
	}

	@AfterAll
	static void tidyUp() {
		clients.shutdown();
		Hooks.disableAutomaticContextPropagation(); // the application has enabled it in
													// the whole JVM
	}

	@BeforeEach
	void addStock() {
		this.jdbc.update("INSERT INTO stock VALUES (?, ?)", this.id, Interleaving.Sales.STOCK);
	}

	private Interleaving.Sales sales(String path) {
		return new Interleaving.Sales(this.id, this.steps, this.jdbc, (holder, token) -> CompletableFuture
			.supplyAsync(() -> sell(path, holder, token).returnResult(String.class).getStatus().value(), clients));
	}

	private WebTestClient.ResponseSpec sell(String path, String holder, long token) {
		return post(path, holder, "\"stock:%d\";token=\"%d\";owner=\"%s\"".formatted(this.id, token, holder));
	}

	private WebTestClient.ResponseSpec post(String path, String client, String... tokens) {
		return this.client.post()
			.uri(path, this.id)
			.header("client", this.id + client)
			.headers((headers) -> headers.addAll("Fencing-Token", List.of(tokens)))
			.exchange();
	}

	@ParameterizedTest
	@CsvSource({ "/r2dbc/{id}, STALE_AFTER_NEW", "/r2dbc/{id}, STALE_WITHIN_NEW", "/r2dbc/{id}, CONCURRENT",
			"/jdbc/{id}, STALE_AFTER_NEW", "/jdbc/{id}, STALE_WITHIN_NEW", "/jdbc/{id}, CONCURRENT",
			"/suspending/{id}, STALE_AFTER_NEW", "/functional/{id}, STALE_AFTER_NEW" })
	void clientThatHasLostItsLockChangesNothing(String path, Interleaving interleaving) {
		interleaving.run(sales(path));
	}

	@ParameterizedTest
	@CsvSource({ "STALE_AFTER_NEW", "CONCURRENT" })
	void checkBeforeTheHandlerIsFoundToBeTooEarly(Interleaving interleaving) {
		assertThatThrownBy(() -> interleaving.run(sales("/unfenced/{id}"))).isInstanceOf(AssertionError.class);
	}

	@Test
	void handlerThatIgnoresTheRefusalDoesNotSucceed() {
		Interleaving.STALE_AFTER_NEW.run(sales("/careless/{id}"));
	}

	@Test
	void paymentOfTheGuideNeedsTheLock() {
		this.jdbc.execute("CREATE TABLE account (id VARCHAR(20) PRIMARY KEY, balance BIGINT)");
		this.jdbc.update("INSERT INTO account VALUES ('alice', 100)");
		WebTestClient.RequestBodySpec payment = this.client.post()
			.uri("/accounts/alice/payments")
			.contentType(MediaType.APPLICATION_JSON);
		payment.bodyValue(30).exchange().expectStatus().isEqualTo(428);
		payment.header("Fencing-Token", "\"account:alice\";token=\"1\"").bodyValue(30).exchange().expectStatus().isOk();
		assertThat(this.jdbc.queryForObject("SELECT balance FROM account", Long.class)).isEqualTo(70);
	}

	@Test
	void blockingCodeInAChainHasTheLocksOfTheChain(@Autowired ReactiveLockTemplate locks) {
		Mono<Boolean> blocking = Mono.fromSupplier(() -> CurrentLock.isHeld("k"));
		assertThat(locks.execute("k", (lease) -> blocking.subscribeOn(Schedulers.boundedElastic())).block()).isTrue();
		assertThat(blocking.subscribeOn(Schedulers.boundedElastic()).block()).isFalse();
	}

	@Test
	void problemDetailNamesTheTokens() {
		sell("/r2dbc/{id}", "new", 1_797_504_636_051_795L).expectStatus().isOk();
		sell("/r2dbc/{id}", "old", 1_797_504_636_051_794L).expectStatus()
			.isEqualTo(409)
			.expectHeader()
			.contentType(MediaType.APPLICATION_PROBLEM_JSON)
			.expectBody()
			.jsonPath("$.resource")
			.isEqualTo("stock:" + this.id)
			.jsonPath("$.presentedToken")
			.isEqualTo("1797504636051794")
			.jsonPath("$.newestToken")
			.isEqualTo("1797504636051795");
	}

	@Test
	void requestWithoutTheRightTokenIsRefused() {
		post("/r2dbc/{id}", "none").expectStatus()
			.isEqualTo(428)
			.expectHeader()
			.contentType(MediaType.APPLICATION_PROBLEM_JSON);
		post("/r2dbc/{id}", "other", "\"stock:0\";token=\"1\"").expectStatus().isEqualTo(428);
		post("/r2dbc/{id}", "malformed", "17").expectStatus()
			.isBadRequest()
			.expectHeader()
			.contentType(MediaType.APPLICATION_PROBLEM_JSON);
		assertThat(sales("").amount()).isEqualTo(Interleaving.Sales.STOCK);
		post("/r2dbc/{id}", "two", "\"stock:0\";token=\"1\"", "\"stock:" + this.id + "\";token=\"1\"").expectStatus()
			.isOk();
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ AopAutoConfiguration.class, ReactorAutoConfiguration.class,
			NettyReactiveWebServerAutoConfiguration.class, HttpHandlerAutoConfiguration.class,
			WebFluxAutoConfiguration.class, CodecsAutoConfiguration.class, JacksonAutoConfiguration.class,
			TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockFencingAutoConfiguration.class,
			LockR2dbcAutoConfiguration.class, LockHttpAutoConfiguration.class, LockAnnotationAutoConfiguration.class })
	@Import({ Stock.class, SuspendingStock.class, Ledger.class, Warehouse.CatchAll.class, Warehouse.HeldSteps.class })
	static class Application {

		private static final String OPTIONS = "DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=30000";

		@Bean
		DataSource dataSource() {
			JdbcDataSource database = new JdbcDataSource();
			database.setUrl("jdbc:h2:mem:reactive;" + OPTIONS);
			new JdbcTemplate(database).execute("CREATE TABLE stock (id INT PRIMARY KEY, amount INT NOT NULL)");
			return database;
		}

		@Bean
		JdbcTemplate jdbcTemplate(DataSource dataSource) {
			return new JdbcTemplate(dataSource);
		}

		@Bean
		JdbcTransactionManager jdbcTransactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

		@Bean
		ConnectionFactory connectionFactory() {
			return ConnectionFactories.get("r2dbc:h2:mem:///reactive?options=" + OPTIONS);
		}

		@Bean
		RouterFunction<ServerResponse> functionalEndpoint(Stock stock) {
			return RouterFunctions.route()
				.POST("/functional/{id}",
						(request) -> stock
							.sell(Integer.parseInt(request.pathVariable("id")), request.headers().firstHeader("client"))
							.then(ServerResponse.ok().build()))
				.build();
		}

		/** For {@code @Transactional}. */
		@Bean
		TransactionManagementConfigurer reactiveTransactions(ReactiveTransactionManager manager) {
			return () -> manager;
		}

	}

	@RestController
	static class Stock {

		private final DatabaseClient database;

		private final TransactionalOperator transaction;

		private final TransactionalOperator unfenced;

		private final JdbcTemplate jdbc;

		private final TransactionTemplate blocking;

		private final Warehouse.Steps steps;

		@Autowired
		Stock(ConnectionFactory connections, TransactionalOperator transaction, JdbcTemplate jdbc,
				TransactionTemplate blocking, Warehouse.Steps steps) {
			this.database = DatabaseClient.create(connections);
			this.transaction = transaction;
			this.unfenced = TransactionalOperator.create(new R2dbcTransactionManager(connections));
			this.jdbc = jdbc;
			this.blocking = blocking;
			this.steps = steps;
		}

		private Mono<Void> reach(String step) {
			return Mono.fromRunnable(() -> this.steps.reach(step));
		}

		private Mono<Void> sellInTransaction(int id, String client) {
			return this.database.sql("SELECT amount FROM stock WHERE id = " + id)
				.map((row) -> row.get(0, Integer.class))
				.one()
				.flatMap((amount) -> reach(client + " has read")
					.then(this.database.sql("UPDATE stock SET amount = %d WHERE id = %d".formatted(amount - 1, id))
						.then()));
		}

		Mono<Void> sellFenced(int id, String client) {
			return reach(client + " has entered")
				.then(sellInTransaction(id, client).as(this.transaction::transactional));
		}

		@PostMapping("/r2dbc/{id}")
		@RequiresFencingToken(resource = "stock:#{#id}")
		Mono<Void> sell(@PathVariable int id, @RequestHeader String client) {
			return sellFenced(id, client);
		}

		@PostMapping("/jdbc/{id}")
		@RequiresFencingToken(resource = "stock:#{#id}")
		Mono<Void> sellWithJdbc(@PathVariable int id, @RequestHeader String client) {
			return reach(client + " has entered")
				.then(Mono.<Void>fromRunnable(() -> this.blocking.executeWithoutResult((status) -> {
					int amount = this.jdbc.queryForObject("SELECT amount FROM stock WHERE id = ?", Integer.class, id);
					this.steps.reach(client + " has read");
					this.jdbc.update("UPDATE stock SET amount = ? WHERE id = ?", amount - 1, id);
				})).subscribeOn(Schedulers.boundedElastic()));
		}

		/** Compare the token only before the handler runs, as a filter would. */
		@PostMapping("/unfenced/{id}")
		@RequiresFencingToken(resource = "stock:#{#id}")
		Mono<Void> sellUnfenced(@PathVariable int id, @RequestHeader String client) {
			return reach(client + " has entered").then(sellInTransaction(id, client).as(this.unfenced::transactional));
		}

		/** Ignore that a transaction was refused. */
		@PostMapping("/careless/{id}")
		@RequiresFencingToken(resource = "stock:#{#id}")
		Mono<Void> sellCarelessly(@PathVariable int id, @RequestHeader String client) {
			return sellFenced(id, client).onErrorComplete();
		}

	}

	/** The example of the guide. */
	@RestController
	static class Ledger {

		private final DatabaseClient database;

		Ledger(ConnectionFactory connections) {
			this.database = DatabaseClient.create(connections);
		}

		@PostMapping("/accounts/{id}/payments")
		@RequiresFencingToken(resource = "account:#{#id}")
		@Transactional
		public Mono<Void> pay(@PathVariable String id, @RequestBody long amount) {
			return this.database.sql("SELECT balance FROM account WHERE id = :id")
				.bind("id", id)
				.mapValue(Long.class)
				.one()
				.flatMap((balance) -> this.database.sql("UPDATE account SET balance = :balance WHERE id = :id")
					.bind("balance", balance - amount)
					.bind("id", id)
					.then());
		}

	}

}
