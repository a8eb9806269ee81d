package org.lockspring.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.SenderLocks;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.FenceTables;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.OwnTables;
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
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class SeveralGuardsTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private static final String HEADER = "\"k\";token=\"1\"";

	private final String primary = url();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
				TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.wait-time=0", "spring.datasource.url=" + this.primary);

	@Test
	void aGuardForAnotherDatabaseIsAddedAndRemainsTheOnlyBean() {
		withGuard(url()).run((context) -> {
			assertThat(context).hasSingleBean(FencingGuard.class);
			assertThat(locked(context, "SELECT namespace FROM lock_fence")).isEqualTo("jdbc");
		});
	}

	@Test
	void aGuardForTheSameDatabaseReplacesOursAlsoWithItsOwnConnections() {
		withGuard(this.primary)
			.run((context) -> assertThat(locked(context, "SELECT namespace FROM lock_fence")).isEqualTo("own"));
	}

	@Test
	void aPrimaryDatabaseWithoutTheTableIsReportedAndKeepsWorking(CapturedOutput output) {
		withGuard(url()).withInitializer(OwnTables.only("lock")).run((context) -> {
			assertThat(locked(context, "SELECT 'done'")).isEqualTo("done");
			assertThat(output).containsOnlyOnce("The primary database is not fenced");
		});
	}

	@ParameterizedTest
	@CsvSource({ "jdbc, true", "transaction, true", "transaction, false" })
	void aReadOnlyTransactionIsReportedAndKeepsWorking(String backend, boolean declaresGuard, CapturedOutput output) {
		(declaresGuard ? withGuard(url()) : this.runner)
			.withConfiguration(AutoConfigurations.of(LockHttpAutoConfiguration.class))
			.withPropertyValues("lock.correctness.backend=" + backend)
			.run((context) -> {
				TransactionTemplate reading = new TransactionTemplate(
						context.getBean(PlatformTransactionManager.class));
				reading.setReadOnly(true);
				Supplier<Integer> claims = () -> context.getBean(SenderLocks.class)
					.execute(HEADER, "k", (lease) -> context.getBean(JdbcTemplate.class)
						.queryForObject("SELECT COUNT(*) FROM lock_fence", Integer.class));
				reading
					.executeWithoutResult((status) -> assertThat(List.of(claims.get(), claims.get())).containsOnly(0));
				assertThat(output).containsOnlyOnce("cannot claim the fencing token");
				assertThat(claims.get()).isOne();
			});
	}

	private static String locked(BeanFactory context, String query) {
		return context.getBean(LockTemplate.class)
			.execute(REQUEST, (lease) -> context.getBean(JdbcTemplate.class).queryForObject(query, String.class));
	}

	private ApplicationContextRunner withGuard(String url) {
		DataSource database = new DriverManagerDataSource(url, "sa", "");
		JdbcFencingGuard guard = new JdbcFencingGuard(database, "own", Duration.ofMinutes(1), Duration.ofDays(7));
		FenceTables.create(database);
		return this.runner.withBean(JdbcFencingGuard.class, () -> guard);
	}

	private static String url() {
		return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
	}

}
