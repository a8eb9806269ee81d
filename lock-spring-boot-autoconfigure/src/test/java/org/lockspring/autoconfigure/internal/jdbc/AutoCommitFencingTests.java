package org.lockspring.autoconfigure.internal.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.internal.FencedDataSource;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.GeneratedKeyHolder;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@UsesServer({ "h2", "postgresql" })
@ExtendWith(OutputCaptureExtension.class)
class AutoCommitFencingTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
				TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.wait-time=0", "lock.fencing.jdbc.auto-commit=yes");

	@Test
	void withoutThePropertyTheFirstCallIsReportedAndThePoolKeepsItsType(CapturedOutput output) {
		this.runner.withPropertyValues("lock.fencing.jdbc.auto-commit=false").run((context) -> {
			assertThat(context.getBean(DataSource.class)).isInstanceOf(HikariDataSource.class);
			JdbcTemplate jdbc = table(context);
			LockTemplate locks = context.getBean(LockTemplate.class);
			locks.execute(REQUEST.withCaller("Stock#fenced"), (lease) -> context.getBean(TransactionTemplate.class)
				.execute((status) -> jdbc.update("DELETE FROM item")));
			locks.execute(REQUEST.withCaller("Stock#bare").withWaitTime(Duration.ofMinutes(1)),
					(lease) -> jdbc.update("DELETE FROM item"));
			assertThat(output).containsOnlyOnce("Stock#bare: it has mode = CORRECTNESS").doesNotContain("Stock#fenced");
		});
	}

	@Test
	void everyKindOfStaleWriteIsRefused() {
		onPostgres().run((context) -> {
			JdbcTemplate jdbc = table(context);
			List<Runnable> writes = List.of(() -> jdbc.execute("delete from item"),
					() -> jdbc.update("/* note */ -- note\n UPDATE item SET id = ?", 9),
					() -> jdbc.queryForList("WITH gone AS (DELETE FROM item RETURNING id) SELECT id FROM gone"),
					() -> jdbc.batchUpdate("INSERT INTO item VALUES (8)", "INSERT INTO item VALUES (9)"), () -> jdbc
						.batchUpdate("INSERT INTO item VALUES (?)", List.of(new Object[] { 8 }, new Object[] { 9 })));
			for (Runnable write : writes) {
				try (LockLease lease = context.getBean(LockTemplate.class)
					.acquire(LockRequest.of("k" + writes.indexOf(write)).withMode(LockMode.CORRECTNESS))) {
					context.getBean(FencingGuard.class)
						.claim(lease.name(), new FencingToken(lease.fencingToken().value() + 1));
					assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(write::run);
					assertThat(jdbc.queryForList("SELECT id FROM item", Integer.class)).containsExactly(1);
				}
			}
		});
	}

	@Test
	void statementsKeepTheirResultsAndErrors(CapturedOutput output) {
		onPostgres().run((context) -> {
			JdbcTemplate jdbc = table(context);
			jdbc.setFetchSize(1);
			context.getBean(LockTemplate.class).execute(REQUEST, (lease) -> {
				GeneratedKeyHolder key = new GeneratedKeyHolder();
				JdbcClient.create(jdbc).sql("INSERT INTO item DEFAULT VALUES").update(key);
				assertThat(key.getKey()).isEqualTo(2);
				assertThatExceptionOfType(DuplicateKeyException.class)
					.isThrownBy(() -> jdbc.update("INSERT INTO item VALUES (1)"));
				assertThat(jdbc.queryForList("DELETE FROM item RETURNING id", Integer.class))
					.containsExactlyInAnyOrder(1, 2);
				jdbc.execute("VACUUM item");
				return true;
			});
			assertThat(jdbc.queryForList("SELECT id FROM item")).isEmpty();
			assertThat(output).doesNotContain("has mode = CORRECTNESS", "Locks share the connections");
		});
	}

	@Test
	void onlyTheGuardedDataSourceIsWrapped() {
		Supplier<DataSource> database = () -> new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.build();
		ApplicationContextRunner two = this.runner
			.withBean("main", DataSource.class, database, (bean) -> bean.setPrimary(true))
			.withBean("other", DataSource.class, database);
		two.run((context) -> assertThat(context.getBeansOfType(FencedDataSource.class)).containsOnlyKeys("main"));
		two.withPropertyValues("lock.fencing.jdbc.data-source=other")
			.run((context) -> assertThat(context.getBeansOfType(FencedDataSource.class)).containsOnlyKeys("other"));
	}

	private ApplicationContextRunner onPostgres() {
		return this.runner.withBean(DataSource.class, () -> {
			HikariDataSource pool = new HikariDataSource();
			pool.setDataSource(PostgresServer.freshDatabase());
			return pool;
		}).withPropertyValues("lock.tables.initialize=always");
	}

	private static JdbcTemplate table(BeanFactory context) {
		JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
		jdbc.execute("CREATE TABLE item (id INT GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY)");
		jdbc.update("INSERT INTO item DEFAULT VALUES");
		return jdbc;
	}

}
