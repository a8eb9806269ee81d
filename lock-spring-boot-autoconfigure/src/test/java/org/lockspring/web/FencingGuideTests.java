package org.lockspring.web;

import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.RequiresFencingToken;
import org.lockspring.testing.FreePorts;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.HttpClientAutoConfiguration;
import org.springframework.boot.http.client.autoconfigure.imperative.ImperativeHttpClientAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientAutoConfiguration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The examples for HTTP in docs/guide/other-resources.md, with the configuration of a
 * user.
 */
@UsesServer("h2")
class FencingGuideTests {

	@Test
	void paymentCrossesTwoServicesWithItsToken() {
		int port = FreePorts.next();
		try (ConfigurableApplicationContext context = Warehouse.start(Application.class, (step) -> {
		}, "server.port=" + port, "ledger.url=http://localhost:" + port, "lock.fencing.http.hosts=localhost",
				"lock.efficiency.backend=memory", "lock.correctness.backend=memory",
				"spring.datasource.generate-unique-name=true")) {
			JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
			jdbc.execute("CREATE TABLE account (id VARCHAR(20) PRIMARY KEY, balance BIGINT)");
			jdbc.update("INSERT INTO account VALUES ('alice', 100)");
			context.getBean(Shop.class).pay("alice", 30);
			assertThat(jdbc.queryForObject("SELECT balance FROM account", Long.class)).isEqualTo(70);
			assertThatExceptionOfType(HttpClientErrorException.class)
				.isThrownBy(() -> RestClient.create("http://localhost:" + port)
					.post()
					.uri("/accounts/alice/payments")
					.body(30)
					.retrieve()
					.toBodilessEntity())
				.withMessageStartingWith("428");
		}
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ HttpClientAutoConfiguration.class, ImperativeHttpClientAutoConfiguration.class,
			RestClientAutoConfiguration.class })
	@Import({ Warehouse.Application.class, Shop.class, Ledger.class })
	static class Application {

	}

	static class Shop {

		private final RestClient ledger;

		Shop(RestClient.Builder client, @Value("${ledger.url}") String url) {
			this.ledger = client.baseUrl(url).build();
		}

		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		public void pay(String id, long amount) {
			this.ledger.post().uri("/accounts/{id}/payments", id).body(amount).retrieve().toBodilessEntity();
		}

	}

	@RestController
	static class Ledger {

		private final JdbcTemplate jdbc;

		Ledger(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@PostMapping("/accounts/{id}/payments")
		@RequiresFencingToken(resource = "account:#{#id}")
		@Transactional
		public void pay(@PathVariable String id, @RequestBody long amount) {
			Long balance = this.jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, id);
			this.jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance - amount, id);
		}

	}

}
