package org.lockspring.transaction;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.DeferredRelease;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * When a token is claimed, and what follows from a refusal. Claims back each other up, so
 * the committed data alone does not reveal a missing one.
 */
@UsesServer("h2")
class TokenClaimTests {

	private static final LockRequest REQUEST = LockRequest.of("k")
		.withMode(LockMode.CORRECTNESS)
		.withTtl(Duration.ofHours(1));

	private static final LockRequest METHOD = REQUEST.withTransaction("deposit(int)");

	private final List<String> events = new CopyOnWriteArrayList<>();

	private final AtomicBoolean keepsData = new AtomicBoolean();

	private final RecordingGuard guard = new RecordingGuard();

	private final TransactionFence fence = new TransactionFence(() -> List.of(this.guard), true, this.keepsData::get,
			new Reporter());

	private final JdbcTransactionManager manager = new JdbcTransactionManager(
			new DriverManagerDataSource("jdbc:h2:mem:"));

	private final TransactionTemplate transaction = new TransactionTemplate(this.manager);

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockTemplate locks = new LockTemplate(new LockBackends(this.store, this.store),
			new LockSettings("app"), List.of(this.fence, new DeferredRelease(new Reporter())));

	@BeforeEach
	void configure() {
		this.manager.addListener(this.fence);
		this.transaction.setName("deposit");
		this.transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
	}

	@AfterEach
	void close() {
		this.locks.close();
	}

	@Test
	void claimBeforeTheTransactionIsSkippedOnlyIfNothingWasReadEarlier() {
		assertThat(deposit()).containsExactly("outside", "first statement", "work");
		assertThat(deposit()).containsExactly("first statement", "work");
		this.keepsData.set(true);
		assertThat(deposit()).containsExactly("outside", "first statement", "work");
	}

	@Test
	void lockInsideATransactionIsClaimedAgainOnReentryAndBeforeTheCommit() {
		this.transaction.executeWithoutResult((status) -> {
			this.locks.execute(REQUEST, (lease) -> work());
			this.locks.execute(REQUEST, (lease) -> work());
		});
		assertThat(this.events).containsExactly("after reading", "work", "after reading", "work", "again");
	}

	@Test
	void lockThatIsAcquiredAndLostInsideATransactionPreventsItsCommit() {
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> this.transaction.executeWithoutResult((status) -> {
				ManagedLease kept = (ManagedLease) this.locks.execute(REQUEST, (lease) -> lease);
				kept.lose(new IllegalStateException("revoked"));
			}));
	}

	@Test
	void refusedTokenInvalidatesTheLease() {
		this.guard.refuses = true;
		try (LockLease lease = this.locks.acquire(REQUEST)) {
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.transaction.execute((status) -> work()));
			assertThat(lease.isValid()).isFalse();
		}
	}

	@Test
	void refusalTakesPrecedenceOverAFailureThatStaleDataMayHaveCaused() {
		this.guard.refuses = true;
		RuntimeException failure = new IllegalStateException("insufficient funds");
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> this.locks.execute(METHOD, (lease) -> this.transaction.execute((status) -> {
				throw failure;
			})))
			.satisfies((ex) -> assertThat(ex.getSuppressed()).contains(failure));
	}

	@Test
	void lockOfTheTransactionBackendIsClaimedWithGuardsOutsideItsTransactionOnly() {
		try (LockLease lease = this.locks.acquireDetached(REQUEST)) {
			this.events.clear();
			FencingGuard external = (resource, token) -> this.events.add("external");
			TransactionFence both = new TransactionFence(() -> List.of(this.guard, external), true, () -> false,
					new Reporter());
			this.transaction.executeWithoutResult((status) -> both.locked(lease));
			assertThat(this.events).containsExactly("external");
		}
	}

	@Test
	void transactionInAnEarlyAfterCommitCallbackClaimsBeforeItReads() {
		TransactionSynchronization callback = new TransactionSynchronization() {

			@Override
			public int getOrder() {
				return Ordered.HIGHEST_PRECEDENCE;
			}

			@Override
			public void afterCommit() {
				TokenClaimTests.this.transaction.execute((status) -> work());
			}

		};
		try (LockLease lease = this.locks.acquire(REQUEST)) {
			this.transaction
				.executeWithoutResult((status) -> TransactionSynchronizationManager.registerSynchronization(callback));
		}
		assertThat(this.events).containsExactly("outside", "first statement", "first statement", "work");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void claimingTransactionStaysOpenWhileAnotherThreadCommitsUnderItsClaim(boolean rollsBack) throws Exception {
		CompletableFuture<Boolean> committing = new CompletableFuture<>();
		try (LockLease lease = this.locks.acquireDetached(REQUEST)) {
			FutureTask<Boolean> claiming = new FutureTask<>(
					() -> CurrentLock.with(lease, () -> this.transaction.execute((status) -> {
						if (rollsBack) {
							status.setRollbackOnly();
						}
						work();
						committing.join();
						return this.events.add("ending");
					})));
			Thread thread = new Thread(claiming);
			afterTheFenceAllowsACommitOnThisThread(() -> {
				committing.complete(true);
				await().until(() -> claiming.isDone()
						|| (this.events.contains("ending") && thread.getState() == Thread.State.WAITING));
				assertThat(claiming.isDone()).as("the claim ended before the commit that relies on it").isFalse();
			});
			thread.start();
			await().until(() -> this.events.contains("work"));
			CurrentLock.with(lease, () -> this.transaction.execute((status) -> work()));
			assertThat(claiming.get(1, TimeUnit.MINUTES)).isTrue();
		}
		finally {
			committing.complete(false);
		}
	}

	private void afterTheFenceAllowsACommitOnThisThread(Runnable action) {
		Thread thread = Thread.currentThread();
		this.manager.addListener(new TransactionExecutionListener() {

			@Override
			public void beforeCommit(TransactionExecution execution) {
				if (thread.equals(Thread.currentThread())) {
					action.run();
				}
			}

		});
	}

	private List<String> deposit() {
		this.events.clear();
		this.locks.execute(METHOD, (lease) -> this.transaction.execute((status) -> work()));
		return this.events;
	}

	private boolean work() {
		return this.events.add("work");
	}

	/** Allows the same shortcuts as the guard for PostgreSQL. */
	private final class RecordingGuard implements FencingGuard {

		boolean refuses;

		@Override
		public void claim(String resource, FencingToken token) {
			TokenClaimTests.this.events.add(joinsCurrentTransaction() ? "again" : "outside");
		}

		@Override
		public Runnable claimInTransaction(String resource, FencingToken token, boolean hasRead) {
			if (this.refuses) {
				throw new StaleFencingTokenException(resource, token, new FencingToken(token.value() + 1), "overtaken");
			}
			TokenClaimTests.this.events.add(hasRead ? "after reading" : "first statement");
			return () -> TokenClaimTests.this.events.add("for another transaction");
		}

		@Override
		public boolean joinsCurrentTransaction() {
			return TransactionSynchronizationManager.isActualTransactionActive();
		}

		@Override
		public boolean readsAfterClaim() {
			return true;
		}

		@Override
		public boolean keepsFirstClaim() {
			return true;
		}

	}

}
