package org.lockspring.web;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.TestJvm;
import org.lockspring.testing.UsesServer;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.http.client.autoconfigure.HttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.imperative.ImperativeHttpClientAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpStatusCode;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Two instances of a service in JVMs of their own, one of which is stopped in the middle
 * of a request. The lock of its client ends meanwhile.
 */
@Tag("slow")
@Timeout(180)
@UsesServer("postgresql")
class StalledServiceTests {

	private static final int STOCK = 10;

	private final PGSimpleDataSource database = PostgresServer.freshDatabase();

	private final JdbcTemplate jdbc = new JdbcTemplate(this.database);

	private final int[] ports = { FreePorts.next(), FreePorts.next() };

	/**
	 * Exists when the first instance is stopped. Its request goes on with that instance.
	 */
	private Path stopped;

	private TestJvm first;

	private TestJvm second;

	private ConfigurableApplicationContext client;

	@BeforeEach
	void start(@TempDir Path directory) {
		this.stopped = directory.resolve("stopped");
		this.jdbc.execute("CREATE TABLE stock (id INT PRIMARY KEY, amount INT NOT NULL)");
		this.jdbc.update("INSERT INTO stock VALUES (1, ?)", STOCK);
		this.first = warehouse(this.ports[0]);
		this.second = warehouse(this.ports[1]);
		this.client = new SpringApplicationBuilder(Client.class).web(WebApplicationType.NONE)
			.properties("lock.efficiency.backend=memory", "lock.correctness.backend=memory",
					"lock.fencing.http.hosts=localhost")
			.run();
		this.first.awaitOutput(StalledWarehouse.STARTED);
		this.second.awaitOutput(StalledWarehouse.STARTED);
	}

	private TestJvm warehouse(int port) {
		return TestJvm.start(StalledWarehouse.class, this.stopped.toString(), "server.port=" + port,
				"spring.datasource.url=" + this.database.getURL(), "spring.datasource.username=postgres",
				"spring.datasource.password=postgres", "lock.tables.initialize=always");
	}

	@AfterEach
	void stop() {
		this.client.close();
		this.first.close();
		this.second.close();
	}

	/** Sell one piece under a lock that ends after three seconds. */
	private CompletableFuture<HttpStatusCode> sell(int port, String name) {
		LockRequest request = LockRequest.of("stock:1")
			.withMode(LockMode.CORRECTNESS)
			.withTtl(Duration.ofSeconds(3))
			.withAutoRenew(false)
			.withWaitTime(Duration.ofMinutes(1));
		RestClient http = this.client.getBean(RestClient.Builder.class).build();
		return CompletableFuture.supplyAsync(() -> {
			HttpStatusCode[] status = new HttpStatusCode[1];
			try {
				this.client.getBean(LockTemplate.class)
					.execute(request,
							(lease) -> status[0] = http.post()
								.uri("http://localhost:{port}/stock/1/sales", port)
								.header("client", name)
								.retrieve()
								.onStatus(HttpStatusCode::isError, (sent, response) -> {
								})
								.toBodilessEntity()
								.getStatusCode());
			}
			catch (LockOutcomeUnknownException ex) {
				// The lock has ended during the request
			}
			return status[0];
		}, (task) -> new Thread(task).start());
	}

	private void stopFirst() throws IOException {
		this.first.pause();
		Files.createFile(this.stopped);
	}

	private int amount() {
		return this.jdbc.queryForObject("SELECT amount FROM stock WHERE id = 1", Integer.class);
	}

	@Test
	void serviceThatWasStoppedBeforeItsTransactionWritesNothing() throws IOException {
		CompletableFuture<HttpStatusCode> stalled = sell(this.ports[0], "stalls when it has entered");
		this.first.awaitOutput("# stalls when it has entered has entered");
		stopFirst();
		assertThat(sell(this.ports[1], "next").join().value()).isEqualTo(200);
		this.first.resume();
		assertThat(stalled.join().value()).isEqualTo(409);
		assertThat(amount()).isEqualTo(STOCK - 1);
	}

	@Test
	void nextHolderWaitsForTheTransactionOfAServiceThatWasStopped() throws IOException {
		CompletableFuture<HttpStatusCode> stalled = sell(this.ports[0], "stalls when it has read");
		this.first.awaitOutput("# stalls when it has read has read");
		stopFirst();
		CompletableFuture<HttpStatusCode> next = sell(this.ports[1], "next");
		await().until(() -> this.jdbc
			.queryForObject("SELECT COUNT(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'", Integer.class) > 0);
		this.first.resume();
		assertThat(stalled.join().value()).isEqualTo(200);
		assertThat(next.join().value()).isEqualTo(200);
		assertThat(amount()).isEqualTo(STOCK - 2);
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ HttpClientAutoConfiguration.class, ImperativeHttpClientAutoConfiguration.class,
			RestClientAutoConfiguration.class, LockAutoConfiguration.class, LockHttpAutoConfiguration.class })
	static class Client {

	}

}
