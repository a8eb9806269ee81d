package org.lockspring.upgrade;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.DistributedLocks;
import org.lockspring.annotation.LockDefinitionValidator;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationProperties;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockBackendType;
import org.lockspring.autoconfigure.LockFenceDataSourceScriptDatabaseInitializer;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingJdbcProperties;
import org.lockspring.autoconfigure.LockFencingProperties;
import org.lockspring.autoconfigure.LockJdbcProperties;
import org.lockspring.autoconfigure.LockProperties;
import org.lockspring.autoconfigure.LockReactiveAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ManagedLease;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.transaction.TransactionFence;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Code as users wrote it for {@code 56ccef5}. {@link ReleasedBinaryTests} also compiles
 * it against that release, so it may use nothing newer.
 */
@Tag("extended")
@SuppressWarnings("deprecation")
class FirstReleaseApiTests {

	private static final Duration HOUR = Duration.ofHours(1);

	private final ApplicationContextRunner contextRunner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class,
				LockFencingAutoConfiguration.class, LockReactiveAutoConfiguration.class))
		.withPropertyValues("lock.efficiency.backend=memory", "lock.correctness.backend=memory", "lock.ttl=1h");

	@Test
	void repeatedAnnotationsLock() {
		this.contextRunner.withBean(Repeating.class).withBean(RepeatingType.class).run((context) -> {
			assertThat(context.getBean(Repeating.class).repeated()).containsExactly("b", "a");
			assertThat(context.getBean(Repeating.class).contained()).containsExactly("d", "c");
			assertThat(context.getBean(RepeatingType.class).covered()).containsExactly("f", "e");
			assertThat(context.getBean(LockDefinitionValidator.class).methods(LockMode.EFFICIENCY)).hasSize(3)
				.isSorted();
		});
	}

	@Test
	void sqlDateIsAKey() {
		this.contextRunner.withBean(Daily.class)
			.run((context) -> assertThat(context.getBean(Daily.class).close(java.sql.Date.valueOf("2026-01-31")))
				.containsExactly("day:2026-01-31"));
	}

	@Test
	void asyncCallIsSkippedOnlyIfItsOwnLockIsBusy() {
		this.contextRunner.run((context) -> {
			LockTemplate locks = context.getBean("lockTemplate", LockTemplate.class);
			CompletableFuture<String> work = new CompletableFuture<>();
			CompletableFuture<String> result = locks.executeAsync("k", (lease) -> work);
			assertThat(locks.tryExecuteAsync(LockRequest.of("k"), (lease) -> work)).isEmpty();
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> locks
				.tryExecuteAsync(LockRequest.of("free"), (lease) -> locks.executeAsync("k", (inner) -> work)));
			work.complete("done");
			assertThat(result.join()).isEqualTo("done");
			assertThat(locks.tryExecuteAsync(LockRequest.of("k"), (lease) -> work).orElseThrow().join())
				.isEqualTo("done");
		});
	}

	@Test
	void bodyRunsWithAStubbedLease() {
		CurrentLock.Body<List<String>, RuntimeException> body = FirstReleaseApiTests::heldKeys;
		assertThat(CurrentLock.with(new StubLease(), body)).containsExactly("stub");
		List<String> ofLambda = CurrentLock.with(new StubLease(), () -> heldKeys());
		assertThat(ofLambda).containsExactly("stub");
	}

	@Test
	void requestHasAConstructorWithSevenArguments() {
		assertThat(new LockRequest("k", LockMode.CORRECTNESS, HOUR, Duration.ofSeconds(2), Duration.ofSeconds(3), false,
				"me"))
			.isEqualTo(LockRequest.of("k")
				.withMode(LockMode.CORRECTNESS)
				.withTtl(HOUR)
				.withWaitTime(Duration.ofSeconds(2))
				.withMinHold(Duration.ofSeconds(3))
				.withAutoRenew(false)
				.withCaller("me"));
	}

	@Test
	void vouchDecidesWhetherALossIsReported() {
		this.contextRunner.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			assertThat(loseAfter(locks, "vouched", ManagedLease::vouch)).isEqualTo("vouched");
			assertThatExceptionOfType(LockException.class).isThrownBy(() -> loseAfter(locks, "retracted", (lease) -> {
				lease.vouch();
				lease.retractVouch();
			}));
		});
	}

	private static String loseAfter(LockTemplate locks, String key, Consumer<ManagedLease> step) {
		return locks.execute(LockRequest.of(key).withMode(LockMode.CORRECTNESS), (lease) -> {
			step.accept((ManagedLease) lease);
			((ManagedLease) lease).lose(new IllegalStateException("lost"));
			return key;
		});
	}

	@Test
	void ownGuardAndFenceClaimTokens() {
		DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		new LockFenceDataSourceScriptDatabaseInitializer(database, new LockFencingJdbcProperties())
			.initializeDatabase();
		List<FencingGuard> guards = List.of(new JdbcFencingGuard(database, "memory", HOUR));
		this.contextRunner.withBean(TransactionFence.class, () -> new TransactionFence(() -> guards, true))
			.run((context) -> {
				long token = context.getBean(LockTemplate.class)
					.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS),
							(lease) -> lease.fencingToken().value());
				assertThat(new JdbcTemplate(database).queryForList("SELECT token FROM lock_fence", Long.class))
					.containsExactly(token);
			});
	}

	@Test
	void propertyTypesAreBeans() {
		this.contextRunner.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=jdbc", "lock.jdbc.timeout=1h", "lock.fencing.claim-timeout=1h",
					"lock.fencing.jdbc.data-source=dataSource", "lock.annotation.order=7")
			.run((context) -> {
				assertThat(context.getBean(LockJdbcProperties.class).getTimeout()).isEqualTo(HOUR);
				assertThat(context.getBean(LockFencingProperties.class))
					.isEqualTo(new LockFencingProperties(true, HOUR));
				assertThat(context.getBean(LockFencingJdbcProperties.class).getDataSource()).isEqualTo("dataSource");
				assertThat(context.getBean(LockAnnotationProperties.class))
					.isEqualTo(new LockAnnotationProperties(LockAnnotationProperties.Mode.PROXY, 7));
			});
	}

	@Test
	void propertiesHaveAConstructorWithNineArguments() {
		this.contextRunner.run((context) -> {
			LockProperties bound = context.getBean(LockProperties.class);
			assertThat(new LockProperties(null, HOUR, Duration.ZERO, bound.onLoss(), bound.renewal(), bound.handOver(),
					bound.efficiency(), new LockProperties.Correctness(LockBackendType.MEMORY), bound.redis()))
				.isEqualTo(bound);
		});
	}

	@Test
	void ownExecutorRenewsLocks() {
		AtomicInteger renewals = new AtomicInteger();
		this.contextRunner.withBean("lockRenewalExecutor", Executor.class, () -> (task) -> {
			renewals.incrementAndGet();
			new Thread(task).start();
		}).run((context) -> {
			try (LockLease lease = context.getBean(LockTemplate.class)
				.acquire(LockRequest.of("k").withTtl(Duration.ofSeconds(6)))) {
				await().until(() -> renewals.get() > 0);
			}
		});
	}

	@Test
	void reactiveTemplateCanBeExcluded() {
		this.contextRunner.run((context) -> assertThat(context).hasBean("reactiveLockTemplate"));
		new ApplicationContextRunner().withUserConfiguration(NotReactive.class)
			.run((context) -> assertThat(context).hasSingleBean(LockTemplate.class)
				.doesNotHaveBean(ReactiveLockTemplate.class));
	}

	private static List<String> heldKeys() {
		return CurrentLock.leases().stream().map(LockLease::key).toList();
	}

	@ImportAutoConfiguration(classes = { LockAutoConfiguration.class, LockReactiveAutoConfiguration.class },
			exclude = LockReactiveAutoConfiguration.class)
	static class NotReactive {

	}

	static class Repeating {

		@DistributedLock("a")
		@DistributedLock("b")
		public List<String> repeated() {
			return heldKeys();
		}

		@DistributedLocks({ @DistributedLock("c"), @DistributedLock("d") })
		public List<String> contained() {
			return heldKeys();
		}

	}

	@DistributedLock("e")
	@DistributedLock("f")
	static class RepeatingType {

		public List<String> covered() {
			return heldKeys();
		}

	}

	static class Daily {

		@DistributedLock("day:#{#day}")
		public List<String> close(java.sql.Date day) {
			return heldKeys();
		}

	}

	static class StubLease implements LockLease {

		private Duration remaining = Duration.ZERO;

		@Override
		public String key() {
			return "stub";
		}

		@Override
		public String name() {
			return "app:{stub}";
		}

		@Override
		public LockMode mode() {
			return LockMode.EFFICIENCY;
		}

		@Override
		public FencingToken fencingToken() {
			return null;
		}

		@Override
		public boolean isValid() {
			return true;
		}

		@Override
		public Duration remaining() {
			return this.remaining;
		}

		@Override
		public void extend(Duration ttl) {
			this.remaining = ttl;
		}

		@Override
		public void close() {
			this.remaining = Duration.ZERO;
		}

	}

}
