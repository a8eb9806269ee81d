package org.lockspring.autoconfigure;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

/** A lease that other threads work under. */
@UsesServer("h2")
class PassedLeaseTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withMode(LockMode.CORRECTNESS);

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
				TransactionAutoConfiguration.class, LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.wait-time=0");

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void anAsyncMethodKeepsTheLockAndIsFenced(boolean overtaken) {
		this.runner.withUserConfiguration(Background.class).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			CompletableFuture<Boolean> start = new CompletableFuture<>();
			CompletableFuture<Boolean> work = locks.execute(REQUEST,
					(lease) -> context.getBean(Worker.class).work(start));
			boolean free = isFree(locks);
			if (overtaken) {
				context.getBean(JdbcTemplate.class).update("UPDATE lock_fence SET token = token + 1");
			}
			start.complete(true);
			assertThat(free).isFalse();
			if (overtaken) {
				assertThatThrownBy(work::join).hasCauseInstanceOf(StaleFencingTokenException.class);
			}
			else {
				assertThat(work.join()).isTrue();
			}
			await().until(() -> isFree(locks));
		});
	}

	@Test
	void aDiscardedTaskReleasesTheLock() {
		this.runner.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			AtomicReference<Runnable> queued = locks.execute(REQUEST,
					(lease) -> new AtomicReference<>(new LeaseTaskDecorator().decorate(() -> {
					})));
			assertThat(isFree(locks)).isFalse();
			queued.set(null);
			await().until(() -> {
				System.gc();
				return isFree(locks);
			});
		});
	}

	@Test
	void theLockIsKeptUntilAllTransactionsThatEnteredItHaveEnded() {
		this.runner.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
			LockLease lease = locks.acquireDetached(REQUEST);
			transaction.executeWithoutResult((status) -> {
				assertThat(CurrentLock.with(lease, lease::isValid)).isTrue();
				CheckedThread other = new CheckedThread(() -> transaction.executeWithoutResult((second) -> {
					assertThat(CurrentLock.with(lease, lease::isValid)).isTrue();
					lease.close();
				}));
				other.start();
				other.assertSucceeds();
				assertThat(locks.findHolder("k")).isPresent();
			});
			assertThat(isFree(locks)).isTrue();
		});
	}

	private static boolean isFree(LockTemplate locks) {
		return locks.tryExecute(LockRequest.of("k"), (lease) -> true).isPresent();
	}

	@EnableAsync
	@Import(Worker.class)
	static class Background {

		@Bean
		ThreadPoolTaskExecutor taskExecutor() {
			ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
			executor.setTaskDecorator(new LeaseTaskDecorator());
			return executor;
		}

	}

	static class Worker {

		@Autowired
		private TransactionTemplate transaction;

		@Async
		public CompletableFuture<Boolean> work(CompletableFuture<Boolean> start) {
			start.join();
			return CompletableFuture.completedFuture(this.transaction.execute((status) -> CurrentLock.isHeld("k")));
		}

	}

}
