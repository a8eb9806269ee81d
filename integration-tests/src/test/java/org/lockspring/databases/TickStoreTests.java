package org.lockspring.databases;

import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.ManualScheduler;
import org.lockspring.testing.MongoServer;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Two instances race for the ticks of a cron job, in each real store. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class TickStoreTests {

	private static final int TICKS = 20;

	private final Queue<String> runs = new ConcurrentLinkedQueue<>();

	@Test
	@UsesServer("redis")
	void redis(CapturedOutput output) {
		race(application("redis").withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.port=" + RedisServer.shared().port(),
					"spring.data.redis.timeout=30s"),
				"plain", output);
	}

	@Test
	@UsesServer("postgresql")
	void postgreSql(CapturedOutput output) {
		race(database(Engine.POSTGRESQL), "plain", output);
	}

	@Test
	@UsesServer("mysql")
	void mySql(CapturedOutput output) {
		race(database(Engine.MYSQL), "plain", output);
	}

	@Test
	@UsesServer("mariadb")
	void transactionBackendOnMariaDb(CapturedOutput output) {
		race(database(Engine.MARIADB).withPropertyValues("lock.correctness.backend=transaction")
			.withBean(FencedJob.class, this.runs), "fenced", output);
	}

	@Test
	@UsesServer("mongodb")
	void mongoDb(CapturedOutput output) {
		MongoDatabaseFactory database = MongoServer.shared().newDatabase();
		race(application("mongodb").withPropertyValues("lock.mongodb.timeout=30s")
			// The context must not close the client of the shared server
			.withInitializer((context) -> context.getBeanFactory().registerSingleton("mongoDatabase", database)),
				"plain", output);
	}

	@Test
	@UsesServer("etcd")
	void etcdIsRefused() {
		application("etcd").withPropertyValues("lock.etcd.endpoints=" + EtcdServer.shared().endpoint())
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("cannot remember ticks"));
	}

	private ApplicationContextRunner database(Engine engine) {
		DriverManagerDataSource database = engine.freshDatabase();
		return application("jdbc").withBean(DataSource.class, () -> Instance.pool(database, 2))
			.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class,
					TransactionAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues("lock.tables.initialize=always", "lock.jdbc.timeout=30s");
	}

	private ApplicationContextRunner application(String backend) {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, LockAutoConfiguration.class,
					LockAnnotationAutoConfiguration.class))
			.withBean(ManualScheduler.class)
			.withBean(Job.class, this.runs)
			.withPropertyValues("lock.namespace=ticks-" + UUID.randomUUID(), "lock.efficiency.backend=" + backend,
					"lock.correctness.backend=" + backend);
	}

	private void race(ApplicationContextRunner application, String job, CapturedOutput output) {
		Executor threads = new SimpleAsyncTaskExecutor();
		application.run((first) -> application.run((second) -> {
			List<ManualScheduler> schedulers = List.of(first.getBean(ManualScheduler.class),
					second.getBean(ManualScheduler.class));
			for (int tick = 1; tick <= TICKS; tick++) {
				schedulers.stream()
					.map((scheduler) -> CompletableFuture.runAsync(() -> scheduler.fire(job), threads))
					.toList()
					.forEach(CompletableFuture::join);
				assertThat(this.runs).hasSize(tick);
			}
			this.runs.clear();
			LockTemplate locks = first.getBean(LockTemplate.class);
			LockLease busy = locks.acquireDetached(LockRequest.of("skipping"));
			schedulers.get(1).fire("skipping");
			busy.close();
			await().until(() -> locks.findHolder("skipping").isEmpty());
			schedulers.get(0).fire("skipping");
			assertThat(this.runs).as("after a tick was given back").hasSize(1);
		}));
		assertThat(output).doesNotContain("CronJob", "TakenTick");
	}

	@EnableScheduling
	static class Job {

		private final Queue<String> runs;

		Job(Queue<String> runs) {
			this.runs = runs;
		}

		/** The job waits, because the release of the last run may be under way. */
		@Scheduled(cron = "@hourly")
		@DistributedLock(key = "plain", waitTime = "1m")
		public void plain() {
			this.runs.add("plain");
		}

		@Scheduled(cron = "@hourly")
		@DistributedLock(key = "skipping", onBusy = OnBusy.SKIP)
		public void skipping() {
			this.runs.add("skipping");
		}

	}

	static class FencedJob {

		private final Queue<String> runs;

		FencedJob(Queue<String> runs) {
			this.runs = runs;
		}

		@Scheduled(cron = "@hourly")
		@DistributedLock(key = "fenced", mode = LockMode.CORRECTNESS)
		public void fenced() {
			this.runs.add("fenced");
		}

	}

}
