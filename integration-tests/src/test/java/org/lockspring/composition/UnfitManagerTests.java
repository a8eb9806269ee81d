package org.lockspring.composition;

import java.util.Map;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.UsesServer;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.transaction.KafkaTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/** Spring Boot configures no manager for the database if Kafka has one. */
@UsesServer("h2")
class UnfitManagerTests {

	@ParameterizedTest
	@CsvSource({ "memory, Listener#receive", "transaction, KafkaTransactionManager" })
	void managerOfKafkaIsReportedAtStartup(String backend, String named) {
		Wallets.application(backend, Listener.class, Kafka.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll(named, "begins no JDBC transaction", "JdbcTransactionManager"));
	}

	@Test
	void twoManagersWithoutAPrimaryOneAreReported() {
		Wallets.application("memory", Listener.class, Kafka.class)
			.withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(ThreadDataSources.database()))
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("more than one"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void primaryJdbcManagerIsTheRemedy(String backend) {
		Wallets.application(backend, Listener.class, Kafka.class, Remedy.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			context.getBean(Listener.class).receive(() -> wallets.add(1));
			context.getBean(Listener.class).receive(() -> wallets.add(1));
			assertThat(wallets.balance()).isEqualTo(101);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	static class Listener {

		@DistributedLock(key = "event", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		void receive(Runnable work) {
			work.run();
		}

	}

	static class Kafka {

		@Bean
		KafkaTransactionManager<String, String> kafkaTransactionManager() {
			return new KafkaTransactionManager<>(
					new DefaultKafkaProducerFactory<>(Map.of("transactional.id", "orders-")));
		}

	}

	static class Remedy {

		@Bean
		@Primary
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

}
