package org.lockspring.jpa.internal;

import java.sql.Connection;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** A transaction that sends no SQL needs no connection, also with a lock. */
@Tag("extended")
@UsesServer("h2")
class DelayedConnectionTests {

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void reportTakesNoConnection(boolean hibernate) {
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl("jdbc:h2:mem:delayed-" + hibernate);
			pool.setAutoCommit(false);
			pool.setMaximumPoolSize(1);
			pool.setConnectionTimeout(5000);
			new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(
						hibernate ? HibernateJpaAutoConfiguration.class
								: DataSourceTransactionManagerAutoConfiguration.class,
						TransactionAutoConfiguration.class, LockAutoConfiguration.class,
						LockFencingAutoConfiguration.class))
				.withBean(DataSource.class, () -> hibernate ? pool : new LazyConnectionDataSourceProxy(pool))
				.withBean(PersistenceManagedTypes.class, PersistenceManagedTypes::of)
				.withPropertyValues(LongTtl.PROPERTY, "lock.efficiency.backend=memory",
						"lock.correctness.backend=memory",
						"spring.jpa.properties.hibernate.connection.provider_disables_autocommit=true")
				.run((context) -> {
					TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
					LockTemplate locks = context.getBean(LockTemplate.class);
					JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
					// A lazy proxy reads the defaults of its pool once
					transaction.execute((status) -> jdbc.queryForObject("SELECT 1", Integer.class));

					transaction.setName("withoutSql");
					try (Connection last = pool.getConnection()) {
						assertThat(transaction.<Boolean>execute((status) -> locks.execute("a", (lease) -> true)))
							.isTrue();
					}
					assertThat(LockMistakes.of(context).listWithSuspected()).map((mistake) -> mistake.statement())
						.filteredOn((statement) -> statement.contains("withoutSql"))
						.singleElement()
						.asString()
						.contains("inside the open transaction");
				});
		}
	}

}
