package org.lockspring.jdbc;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

import javax.sql.DataSource;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.once.CurrentRun;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.LockMistakes;

import org.springframework.batch.core.BatchStatus;
import org.springframework.batch.core.configuration.annotation.EnableBatchProcessing;
import org.springframework.batch.core.configuration.annotation.EnableJdbcJobRepository;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.JobExecutionException;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.JobParametersBuilder;
import org.springframework.batch.core.launch.JobInstanceAlreadyCompleteException;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.Step;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.repeat.RepeatStatus;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * The recipe of docs/guide/jobs.md for Spring Batch, with its repository in the database.
 */
abstract class BatchRecipeContract {

	abstract DriverManagerDataSource freshDatabase();

	/** Return the end of the name of Spring Batch's script. */
	abstract String platform();

	@ParameterizedTest
	@ValueSource(strings = { "memory", "jdbc" })
	void failedJobIsRestartedAndACompleteOneIsNot(String backend) {
		DriverManagerDataSource database = freshDatabase();
		new ResourceDatabasePopulator(
				new ClassPathResource("org/springframework/batch/core/schema-" + platform() + ".sql"))
			.execute(database);
		JdbcTemplate jdbc = new JdbcTemplate(database);
		jdbc.execute("CREATE TABLE steps (name VARCHAR(20))");
		new ApplicationContextRunner().withUserConfiguration(Application.class)
			.withBean("dataSource", DataSource.class, () -> database)
			.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=" + backend,
					"lock.tables.initialize=always")
			.run((context) -> {
				// The job was deployed before the last tick
				jdbc.update("UPDATE lock_run SET started_at = ?", Instant.now().minus(Duration.ofDays(2)).toString());
			})
			.run((context) -> {
				Settlement settlement = context.getBean(Settlement.class);
				AtomicBoolean broken = context.getBean(AtomicBoolean.class);
				assertThatIllegalStateException().isThrownBy(settlement::settle).withMessageContaining("FAILED");
				assertThat(jdbc.queryForList("SELECT name FROM steps", String.class)).containsExactly("read");
				broken.set(false);
				settlement.settle();
				settlement.settle();
				assertThat(context.getBean(LockRuns.class).list(10)).extracting(LockRun::outcome)
					.containsOnlyOnce(Outcome.COMMITTED);
				// As if the process had crashed after the job, and before its own commit
				jdbc.update("DELETE FROM lock_run WHERE outcome = 'COMMITTED'");
				settlement.settle();
				assertThat(context.getBean(LockRuns.class).list(10)).extracting(LockRun::outcome)
					.containsOnlyOnce(Outcome.COMMITTED);
				assertThat(jdbc.queryForList("SELECT name FROM steps", String.class)).containsExactlyInAnyOrder("read",
						"pay");
				assertThat(LockMistakes.of(context).listWithSuspected()).isEmpty();
			});
	}

	@Test
	void recipeIsTheOneOfTheGuide() throws IOException {
		WorkOnceGuideTests.assertCopied("guide/jobs.md", "private final JobOperator", BatchRecipeContract.class);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableBatchProcessing
	@EnableJdbcJobRepository
	@ImportAutoConfiguration({ AopAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
			TransactionAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
			DataSourceTransactionManagerAutoConfiguration.class, LockAutoConfiguration.class,
			LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class })
	@Import(Settlement.class)
	static class Application {

		@Bean
		AtomicBoolean broken() {
			return new AtomicBoolean(true);
		}

		@Bean
		Job job(JobRepository repository, PlatformTransactionManager transactions, JdbcTemplate jdbc,
				AtomicBoolean broken) {
			Function<String, Step> step = (name) -> new StepBuilder(name, repository).tasklet((contribution, chunk) -> {
				jdbc.update("INSERT INTO steps VALUES (?)", name);
				Assert.state(name.equals("read") || !broken.get(), "The bank does not respond");
				return RepeatStatus.FINISHED;
			}, transactions).build();
			return new JobBuilder("settlement", repository).start(step.apply("read")).next(step.apply("pay")).build();
		}

	}

	static class Settlement {

		private final JobOperator operator;

		private final Job job;

		Settlement(JobOperator operator, Job job) {
			this.operator = operator;
			this.job = job;
		}

		@Scheduled(cron = "0 */10 * * * *", zone = "Europe/Berlin")
		@DistributedLock(key = "settlement", mode = LockMode.CORRECTNESS, once = "0 0 6 * * *", fromNextTick = true,
				onBusy = OnBusy.SKIP)
		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		public void settle() throws JobExecutionException {
			LocalDate day = CurrentRun.period().begin().toLocalDate();
			try {
				BatchStatus status = this.operator
					.start(this.job, new JobParametersBuilder().addLocalDate("day", day).toJobParameters())
					.getStatus();
				Assert.state(status == BatchStatus.COMPLETED, () -> "The settlement of " + day + " is " + status);
			}
			catch (JobInstanceAlreadyCompleteException ex) {
				// An earlier call has crashed after the job
			}
		}

	}

}
