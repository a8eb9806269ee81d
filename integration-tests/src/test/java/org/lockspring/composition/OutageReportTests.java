package org.lockspring.composition;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;

import javax.sql.DataSource;

import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.TransactionFence;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** An outage is no mistake of the application. */
@Tag("extended")
@UsesServer("h2")
class OutageReportTests {

	private static final LockRequest FENCED = LockRequest.of(Wallets.KEY).withMode(LockMode.CORRECTNESS);

	private final Pool pool = new Pool();

	private final ApplicationContextRunner application = Wallets.application("memory")
		.withBean(DataSource.class, () -> this.pool);

	@Test
	void methodThatGetsNoConnectionIsNotAdvisedATransaction() {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.inTransaction(wallets::balance);
			this.pool.full = true;

			assertThatExceptionOfType(CannotCreateTransactionException.class)
				.isThrownBy(() -> wallets.inTransaction(wallets::balance));

			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@Test
	void callThatCatchesTheExceptionIsStillJudged() {
		this.application.run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);

			wallets.withoutTransaction(() -> {
				this.pool.full = true;
				assertThatException().isThrownBy(() -> wallets.inTransaction(wallets::balance));
			});

			assertThat(Wallets.reports(context)).singleElement()
				.asString()
				.contains("Wallets#withoutTransaction", "unused-token");
		});
	}

	@Test
	void failedFutureAndFailedOrCancelledChainAreNotJudged() {
		this.application.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			ReactiveLockTemplate reactive = new ReactiveLockTemplate(locks);
			LockRequest request = FENCED.withWaitTime(Duration.ofMinutes(1));
			CompletableFuture<Boolean> begun = new CompletableFuture<>();

			assertThatException().isThrownBy(
					locks.executeAsync(request, (lease) -> CompletableFuture.failedFuture(new SQLException()))::join);
			assertThatException()
				.isThrownBy(reactive.execute(request, (lease) -> Mono.error(new SQLException()))::block);
			Disposable waiting = reactive
				.execute(request, (lease) -> Mono.never().doOnSubscribe((s) -> begun.complete(true)))
				.subscribe();
			assertThat(begun).succeedsWithin(Duration.ofMinutes(1));
			waiting.dispose();
			await().until(() -> locks.locks().isEmpty());
			assertThat(Wallets.reports(context)).isEmpty();

			reactive.execute(request, (lease) -> Mono.just(1)).block();
			assertThat(Wallets.reports(context)).singleElement().asString().contains("unused-token");
		});
	}

	@Test
	void leaseWhoseTransactionCannotBeginIsNotJudged() {
		this.application.run((context) -> {
			Lock lock = context.getBean(LockRegistry.class).obtain(FENCED);
			lock.lock();
			try {
				beginWithFullPool(context);
			}
			finally {
				lock.unlock();
			}
			try (LockLease lease = context.getBean(LockTemplate.class).acquire(FENCED)) {
				beginWithFullPool(context);
			}
			assertThat(Wallets.reports(context)).isEmpty();

			context.getBean(LockTemplate.class).acquire(FENCED).close();
			assertThat(Wallets.reports(context)).singleElement().asString().contains("unused-token");
		});
	}

	@Test
	void unguardedTransactionThatLosesItsConnectionHasNotWritten() {
		this.application.run((context) -> {
			DataSource other = ThreadDataSources.database();
			DataSourceTransactionManager manager = new DataSourceTransactionManager(other);
			context.getBean(TransactionFence.class).register(manager);
			Wallets wallets = context.getBean(Wallets.class);

			assertThatException().isThrownBy(() -> wallets.withoutTransaction(() -> new TransactionTemplate(manager)
				.executeWithoutResult((status) -> new JdbcTemplate(other).execute((Connection connection) -> {
					connection.unwrap(JdbcConnection.class).getSession().close();
					return null;
				}))));

			assertThat(Wallets.reports(context)).noneMatch((report) -> report.contains("unguarded-transaction"));
		});
	}

	private void beginWithFullPool(BeanFactory application) {
		this.pool.full = true;
		assertThatExceptionOfType(CannotCreateTransactionException.class)
			.isThrownBy(() -> new TransactionTemplate(application.getBean(PlatformTransactionManager.class))
				.execute((status) -> true));
		this.pool.full = false;
	}

	private static final class Pool extends DelegatingDataSource {

		private volatile boolean full;

		Pool() {
			super(ThreadDataSources.database("fence"));
		}

		@Override
		public Connection getConnection() throws SQLException {
			if (this.full) {
				throw new SQLTransientConnectionException("Connection is not available");
			}
			return super.getConnection();
		}

	}

}
