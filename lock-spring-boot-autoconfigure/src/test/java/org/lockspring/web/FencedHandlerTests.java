package org.lockspring.web;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.testing.FenceTables;
import org.lockspring.testing.UsesServer;
import org.lockspring.web.SwitchedGuard.Kind;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

/**
 * Two instances of a service with one database. Its clients hold a lock, and some of them
 * have lost it.
 */
@UsesServer("h2")
class FencedHandlerTests {

	private static final int STOCK = Interleaving.Sales.STOCK;

	private static final HttpClient http = HttpClient.newHttpClient();

	private static final Warehouse.HeldSteps steps = new Warehouse.HeldSteps();

	private static final AtomicInteger ids = new AtomicInteger();

	private static List<ConfigurableApplicationContext> instances;

	private static JdbcTemplate jdbc;

	private final int id = ids.incrementAndGet();

	@BeforeAll
	static void start() {
		instances = Stream.generate(() -> Warehouse.start(Application.class, steps,
				"spring.datasource.url=jdbc:h2:mem:warehouse;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=30000",
				"lock.efficiency.backend=memory", "lock.correctness.backend=memory"))
			.limit(2)
			.toList();
		jdbc = instances.get(0).getBean(JdbcTemplate.class);
		jdbc.execute("CREATE TABLE stock (id INT PRIMARY KEY, amount INT NOT NULL)");
		FenceTables.create(jdbc.getDataSource());
	}

	@AfterAll
	static void stop() {
		instances.forEach(ConfigurableApplicationContext::close);
	}

	@BeforeEach
	void addStock() {
		jdbc.update("INSERT INTO stock VALUES (?, ?)", this.id, STOCK);
	}

	@AfterEach
	void useCorrectGuard() {
		SwitchedGuard.kind = Kind.CORRECT;
	}

	private int amount(int id) {
		return jdbc.queryForObject("SELECT amount FROM stock WHERE id = ?", Integer.class, id);
	}

	private static String host(int instance) {
		return "localhost:" + Warehouse.port(instances.get(instance));
	}

	private static CompletableFuture<HttpResponse<String>> post(int instance, String path, String client,
			String... tokens) {
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + host(instance) + path))
			.header("client", client)
			.POST(HttpRequest.BodyPublishers.noBody());
		Stream.of(tokens).forEach((token) -> request.header("Fencing-Token", token));
		return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
	}

	/** Sell one piece for the holder with a token. */
	private CompletableFuture<Integer> sell(int instance, String holder, long token) {
		return post(instance, "/stock/" + this.id + "/sales", this.id + holder, token(this.id, token, holder))
			.thenApply(HttpResponse::statusCode);
	}

	private static String token(int id, long token, String owner) {
		return "\"stock:%d\";token=\"%d\";owner=\"%s\"".formatted(id, token, owner);
	}

	private Interleaving.Sales sales() {
		return new Interleaving.Sales(this.id, steps, jdbc,
				(holder, token) -> sell(holder.equals("old") ? 0 : 1, holder, token));
	}

	@ParameterizedTest
	@EnumSource
	void holderThatHasLostItsLockChangesNothing(Interleaving interleaving) {
		interleaving.run(sales());
	}

	@ParameterizedTest
	@CsvSource({ "SEPARATE_CHECK, STALE_AFTER_NEW", "SEPARATE_CHECK, CONCURRENT", "CHECK_AT_THE_END, STALE_WITHIN_NEW",
			"CHECK_AT_THE_END, CONCURRENT", "ONE_INSTANCE, STALE_AFTER_NEW", "ONE_INSTANCE, STALE_WITHIN_NEW",
			"ONE_INSTANCE, CONCURRENT" })
	void defectOfAGuardIsFound(Kind guard, Interleaving interleaving) {
		SwitchedGuard.kind = guard;
		assertThatThrownBy(() -> interleaving.run(sales())).isInstanceOf(AssertionError.class);
	}

	@Test
	void clientThatLosesItsLockBetweenTwoTransactionsIsNotToldToBeginAnew() {
		steps.hold(this.id + "old has sold one");
		CompletableFuture<HttpResponse<String>> old = post(0, "/stock/" + this.id + "/sales-one-by-one",
				this.id + "old", token(this.id, 5, "old"));
		await().until(() -> steps.isReached(this.id + "old has sold one"));
		assertThat(sell(1, "new", 6).join()).isEqualTo(200);
		steps.release(this.id + "old has sold one");
		assertThat(old.join().statusCode()).isEqualTo(500);
		assertThat(old.join().body()).contains("LockOutcomeUnknownException", "has committed");
		assertThat(amount(this.id)).isEqualTo(STOCK - 2);
	}

	@Test
	void answerNamesTheTokens() {
		assertThat(sell(0, "new", 1_797_504_636_051_795L).join()).isEqualTo(200);
		HttpResponse<String> stale = post(1, "/stock/" + this.id + "/sales", "old",
				token(this.id, 1_797_504_636_051_794L, "old"))
			.join();
		assertThat(stale.statusCode()).isEqualTo(409);
		assertThat(stale.headers().firstValue("Content-Type")).contains("application/problem+json");
		assertThat(stale.body()).contains("\"resource\":\"stock:" + this.id + "\"",
				"\"presentedToken\":\"1797504636051794\"", "\"newestToken\":\"1797504636051795\"");
	}

	@Test
	void requestWithoutTheRightTokenIsRefused() {
		String path = "/stock/" + this.id + "/sales";
		HttpResponse<String> missing = post(0, path, "none").join();
		assertThat(missing.statusCode()).isEqualTo(428);
		assertThat(missing.body()).contains("'stock:" + this.id + "'", "lock.fencing.http.hosts");
		assertThat(post(0, path, "other", token(0, 1, "me")).join().statusCode()).isEqualTo(428);
		assertThat(post(0, path, "malformed", "17").join().statusCode()).isEqualTo(400);
		assertThat(post(0, path, "two", token(this.id, 1, "me"), token(this.id, 2, "me")).join().statusCode())
			.isEqualTo(400);
		assertThat(amount(this.id)).isEqualTo(STOCK);
		assertThat(post(0, path, "two", token(0, 1, "me"), token(this.id, 1, "me")).join().statusCode()).isEqualTo(200);
	}

	@Test
	void equalTokenBelongsToTheSameHolderOnly() {
		assertThat(sell(0, "me", 5).join()).isEqualTo(200);
		assertThat(sell(1, "me", 5).join()).isEqualTo(200);
		assertThat(sell(0, "other", 5).join()).isEqualTo(409);
	}

	@Test
	void eachOfSeveralLocksCountsEvenIfTheirTokensAreEqual() {
		int other = ids.incrementAndGet();
		jdbc.update("INSERT INTO stock VALUES (?, ?)", other, STOCK);
		String client = this.id + "mover";
		steps.hold(client + " has entered");
		CompletableFuture<HttpResponse<String>> move = post(0, "/moves?from=%d&to=%d".formatted(this.id, other), client,
				token(this.id, 5, "") + ", " + token(other, 5, ""));
		await().until(() -> steps.isReached(client + " has entered"));
		assertThat(post(1, "/stock/" + other + "/sales", "new", token(other, 6, "")).join().statusCode())
			.isEqualTo(200);
		steps.release(client + " has entered");
		assertThat(move.join().statusCode()).isEqualTo(409);
		assertThat(amount(this.id)).isEqualTo(STOCK);
	}

	@Test
	void handlerThatIgnoresTheRefusalDoesNotSucceed() {
		String client = this.id + "careless";
		steps.hold(client + " has entered");
		CompletableFuture<HttpResponse<String>> old = post(0, "/stock/" + this.id + "/careless-sales", client,
				token(this.id, 1, "old"));
		await().until(() -> steps.isReached(client + " has entered"));
		assertThat(sell(1, "new", 2).join()).isEqualTo(200);
		steps.release(client + " has entered");
		assertThat(old.join().statusCode()).isEqualTo(409);
	}

	@Test
	void repeatedRequestWaitsForTheTransactionOfTheFirstOne() {
		String path = "/stock/" + this.id + "/sales";
		String token = token(this.id, 1, "me");
		steps.hold(this.id + "second has entered");
		steps.hold(this.id + "first has read");
		CompletableFuture<?> second = post(0, path, this.id + "second", token);
		await().until(() -> steps.isReached(this.id + "second has entered"));
		CompletableFuture<?> first = post(0, path, this.id + "first", token);
		await().until(() -> steps.isReached(this.id + "first has read"));
		steps.release(this.id + "second has entered");
		sales().awaitWaiting(second);
		steps.release(this.id + "first has read");
		CompletableFuture.allOf(first, second).join();
		assertThat(amount(this.id)).isEqualTo(STOCK - 2);
	}

	@Test
	void handlerCanCallItsOwnServiceUnderTheSameLock() {
		HttpRequest request = HttpRequest
			.newBuilder(URI.create("http://%s/stock/%d/sales-of-two".formatted(host(0), this.id)))
			.header("client", "outer")
			.header("target", host(0))
			.header("Fencing-Token", token(this.id, 1, "me"))
			.POST(HttpRequest.BodyPublishers.noBody())
			.build();
		assertThat(http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join().statusCode()).isEqualTo(200);
		assertThat(amount(this.id)).isEqualTo(STOCK - 2);
	}

	@Configuration(proxyBeanMethods = false)
	@Import(Warehouse.Application.class)
	static class Application {

		@Bean
		SwitchedGuard guard(DataSource dataSource) {
			return new SwitchedGuard(dataSource);
		}

	}

}
