package org.lockspring.databases;

import java.util.UUID;

import javax.sql.DataSource;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A method with {@code joinTransaction = false} belongs to another manager than its
 * caller, whose connection to the guarded database therefore stays bound.
 */
@Tag("slow")
class TwoManagersTests {

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

	}

	abstract static class Contract extends DatabaseFixture {

		Contract(Engine engine) {
			super(engine);
		}

		@ParameterizedTest
		@ValueSource(booleans = { true, false })
		void callerKeepsNoClaimThatBlocksItselfOrAnotherOrder(boolean takeovers) {
			try (Instance instance = new Instance(Instance.pool(this.database, 8), "jdbc",
					"spring.main.sources=" + Warehouse.class.getName(),
					"lock.fencing.jdbc.terminate-stale-transactions=" + takeovers)) {
				String key = newKey();
				Runnable take = () -> instance.get(Warehouse.class).take(key);

				instance.inTransaction(() -> {
					instance.add(1, 1);
					take.run();
					take.run();
					this.callers.complete(() -> instance.inTransaction(take));
					instance.add(1, 1);
				});

				assertThat(instance.balance(1)).isEqualTo(2);
				assertThat(instance.reports()).noneMatch((report) -> report.contains("another manager"));
			}
		}

	}

	static class Warehouse {

		@Bean
		@Primary
		static JdbcTransactionManager orders(DataSource database) {
			return new JdbcTransactionManager(database);
		}

		@Bean
		static JdbcTransactionManager stock() {
			return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID()));
		}

		@Transactional(transactionManager = "stock", propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, waitTime = "5m", joinTransaction = false)
		void take(String key) {
		}

	}

}
