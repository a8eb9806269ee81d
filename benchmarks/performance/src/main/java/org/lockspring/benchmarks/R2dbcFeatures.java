package org.lockspring.benchmarks;

import java.util.List;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockR2dbcAutoConfiguration;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Transactional;

/** The fenced transaction of the {@link Features} with R2DBC. */
final class R2dbcFeatures {

	static final String KEY = "r2dbc";

	private R2dbcFeatures() {
	}

	static Feature fenced() {
		return Feature.exclusive("Fenced transaction, R2DBC on PostgreSQL", Feature.size(1, "key"),
				"Redisson `RLockReactive`", (site) -> {
					Deposits deposits = deposits(site, List.of(Plain.class, Locking.class));
					return (body) -> deposits.deposit(body).block();
				}, (site) -> {
					Deposits deposits = deposits(site, List.of(Plain.class));
					return RedisFeatures.reactive(site, KEY, deposits::deposit);
				});
	}

	private static Deposits deposits(Site site, List<Class<?>> sources) {
		return site
			.application(sources,
					"url=r2dbc:pool:postgresql://postgres@127.0.0.1:" + site.port(Site.Server.POSTGRESQL) + "/"
							+ SqlFeatures.DATABASE)
			.getBean(Deposits.class);
	}

	@ImportAutoConfiguration(TransactionAutoConfiguration.class)
	@Import(Deposits.class)
	static class Plain {

		@Bean
		ConnectionFactory connections(@Value("${url}") String url) {
			return ConnectionFactories.get(url);
		}

		@Bean
		R2dbcTransactionManager transactionManager(ConnectionFactory connections) {
			return new R2dbcTransactionManager(connections);
		}

	}

	@ImportAutoConfiguration({ LockFencingAutoConfiguration.class, LockR2dbcAutoConfiguration.class })
	@Import(LockingApplication.class)
	static class Locking {

	}

	static class Deposits {

		private final DatabaseClient database;

		Deposits(ConnectionFactory connections) {
			this.database = DatabaseClient.create(connections);
		}

		/** Only the application with the starter takes the annotation's lock. */
		@Transactional
		@DistributedLock(key = KEY, mode = LockMode.CORRECTNESS)
		Mono<Boolean> deposit(Runnable body) {
			return this.database.sql("SELECT balance FROM account WHERE id = $1")
				.bind(0, 0L)
				.mapValue(Long.class)
				.one()
				.flatMap((balance) -> this.database.sql("UPDATE account SET balance = $1 WHERE id = $2")
					.bind(0, balance + 1)
					.bind(1, 0L)
					.then())
				.then(Mono.fromSupplier(() -> Operation.run(body)));
		}

	}

}
