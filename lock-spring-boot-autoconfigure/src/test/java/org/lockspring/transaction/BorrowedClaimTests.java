package org.lockspring.transaction;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.fence.DeferredRelease;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/** What transactions that share a lease send, and when they wait for each other. */
@Tag("extended")
@UsesServer("h2")
class BorrowedClaimTests {

	private final StaleFencingTokenException stale = new StaleFencingTokenException("a", new FencingToken(1),
			new FencingToken(2), "overtaken");

	private final List<String> events = new CopyOnWriteArrayList<>();

	/** What happens at the next occurrence of an event. */
	private final Map<String, Runnable> script = new ConcurrentHashMap<>();

	private final JdbcTransactionManager manager = new RecordingManager();

	private final List<FencingGuard> guards = new CopyOnWriteArrayList<>(List.of(new ScriptedGuard()));

	private final TransactionFence fence = new TransactionFence(() -> this.guards, true, () -> false, new Reporter());

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockTemplate locks = new LockTemplate(new LockBackends(this.store, this.store),
			LongTtl.settings("app"), List.of(this.fence, new DeferredRelease(new Reporter())));

	private final TransactionThread first = new TransactionThread("first", this.manager);

	private final TransactionThread second = new TransactionThread("second", this.manager);

	private final TransactionThread third = new TransactionThread("third", this.manager);

	private final LockLease a = acquire("a");

	@BeforeEach
	void register() {
		this.fence.register(this.manager);
		this.events.clear();
	}

	@AfterEach
	void close() {
		List.of(this.first, this.second, this.third).forEach(TransactionThread::close);
		this.locks.close();
	}

	@Test
	void secondTransactionWaitsForTheAnswerToTheClaimAndBorrowsIt() {
		confirmNothing();
		CompletableFuture<Void> answer = pauseAt("first claims a");
		CompletableFuture<Void> claiming = reaching("first claims a", this.first.begin(this.a));
		CompletableFuture<Void> borrowing = this.second.blocked(this.second.begin(this.a));
		answer.complete(null);
		CompletableFuture.allOf(claiming, borrowing).join();
		this.second.commit().join();
		assertThat(this.events).containsExactly("first claims a", "first's a is verified",
				"second looks for inner commits", "second commits", "first's a is verified");
	}

	@Test
	void refusalReachesATransactionThatWaitsForTheClaim() {
		// A transaction that has suspended callbacks stays open after its refusal
		this.first.run(TransactionSynchronizationManager::initSynchronization).join();
		CompletableFuture<Void> answer = failAt("first claims a", this.stale);
		CompletableFuture<Void> claiming = reaching("first claims a", this.first.begin(this.a));
		CompletableFuture<Void> borrowing = this.second.blocked(this.second.begin(this.a));
		answer.complete(null);
		claiming.join();
		assertThatException().isThrownBy(borrowing::join).withCauseInstanceOf(StaleFencingTokenException.class);
		assertThat(this.events).containsExactly("first claims a", "second rolls back");
	}

	@Test
	void transactionThatWaitsForAClaimThatFailsClaimsItself() {
		CompletableFuture<Void> answer = failAt("first claims a", new CannotAcquireLockException("deadlock"));
		CompletableFuture<Void> claiming = reaching("first claims a", this.first.begin(this.a));
		CompletableFuture<Void> waiting = this.second.blocked(this.second.begin(this.a));
		answer.complete(null);
		waiting.join();
		assertThatException().isThrownBy(claiming::join).withCauseInstanceOf(CannotAcquireLockException.class);
		assertThat(this.events).contains("second claims a");
	}

	@Test
	void borrowerClaimsAtItsCommitIfTheOwnerHasEnded() {
		beginBoth();
		this.first.rollBack().join();
		this.second.commit().join();
		assertThat(this.events).containsExactly("first rolls back", "second claims a", "second looks for inner commits",
				"second commits");
	}

	@Test
	void borrowerClaimsAtItsCommitIfAnErrorHasUndoneTheClaim() {
		confirmNothing();
		beginBoth();
		failAt("first's a is verified", new CannotAcquireLockException("aborted")).complete(null);
		this.second.commit().join();
		this.first.rollBack().join();
		assertThat(this.events).containsSubsequence("first's a is verified", "second claims a", "second commits");
	}

	@Test
	void borrowerDoesNotCommitIfTheClaimTurnsOutToBeStale() {
		confirmNothing();
		beginBoth();
		failAt("first's a is verified", this.stale).complete(null);
		assertThatException().isThrownBy(this.second.commit()::join).withCause(this.stale);
		this.first.rollBack().join();
		assertThat(this.events).containsExactly("first's a is verified", "second rolls back", "first rolls back");
	}

	@Test
	void ownerWaitsForACommitUnderItsClaimAndLendsItToNoFurtherThread() {
		beginBoth();
		CompletableFuture<Void> commit = pauseAt("second commits");
		CompletableFuture<Void> borrowing = reaching("second commits", this.second.commit());
		CompletableFuture<Void> closing = this.first.blocked(this.first.rollBack());
		this.third.begin(this.a).join();
		assertThat(this.events).contains("third claims a").doesNotContain("first rolls back");
		commit.complete(null);
		CompletableFuture.allOf(borrowing, closing).join();
	}

	@Test
	void ownerKeepsItsConnectionUntilAVerificationThatFoundItBusyHasRun() {
		beginBoth();
		CompletableFuture<Void> connection = pauseAt("first's a is verified");
		this.second.commit().join();
		CompletableFuture<Void> closing = this.first.blocked(this.first.commit());
		assertThat(this.events).contains("second commits").doesNotContain("first commits");
		connection.complete(null);
		closing.join();
	}

	@Test
	void innerTransactionBorrowsAClaimThatIsClosing() {
		TransactionTemplate inner = new TransactionTemplate(this.manager);
		inner.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
		this.first.begin(this.a).join();
		this.first
			.run(() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void beforeCompletion() {
					CurrentLock.with(BorrowedClaimTests.this.a, () -> inner.execute((status) -> true));
				}
			}))
			.join();
		this.first.commit().join();
		assertThat(this.events).containsOnlyOnce("first claims a").contains("first's a is verified");
	}

	@Test
	void oneBorrowerAtATimeRecordsItsCommitUntilOneHasSucceeded() {
		this.first.begin().join();
		CompletableFuture<LockLease> inside = new CompletableFuture<>();
		this.first.run(() -> inside.complete(this.locks.acquire(request("b")))).join();
		LockLease b = inside.join();
		this.second.begin(b).join();
		this.third.begin(b).join();
		CompletableFuture<Void> answer = failAt("second records its commit",
				new CannotAcquireLockException("deadlock"));
		CompletableFuture<Void> failing = reaching("second records its commit", this.second.commit());
		CompletableFuture<Void> waiting = this.third.blocked(this.third.commit());
		assertThat(this.events).doesNotContain("third records its commit");
		answer.complete(null);
		waiting.join();
		assertThatException().isThrownBy(failing::join).withCauseInstanceOf(CannotAcquireLockException.class);
		this.second.begin(b).join();
		this.second.commit().join();
		this.first.run(b::close).join();
		this.first.rollBack().join();
		assertThat(this.events).filteredOn((event) -> !event.endsWith("is verified"))
			.containsOnlyOnce("second records its commit", "third records its commit")
			.endsWith("second looks for inner commits", "second commits", "first rolls back", "first claims b again");
	}

	@Test
	void borrowerOfAnotherThreadClaimsItsLaterKeysOnlyAtItsCommit() {
		LockLease b = acquire("b");
		confirmNothing();
		this.events.clear();
		this.first.begin(this.a).join();
		this.second.begin(this.a, b).join();
		assertThat(this.events).containsExactly("first claims a");
		this.second.commit().join();
		assertThat(this.events).containsSubsequence("first's a is verified", "second claims b", "second commits");
	}

	@Test
	void innerTransactionClaimsItsLaterKeysAtOnce() {
		LockLease b = acquire("b");
		this.events.clear();
		this.first.begin(this.a).join();
		this.first.begin(this.a, b).join();
		assertThat(this.events).containsExactly("first claims a", "first claims b");
	}

	@Test
	void claimAtTheCommitIsNotLentWhileItsTransactionCanStillRollBack() {
		beginBoth();
		this.third.begin(this.a).join();
		this.first.commit().join();
		CompletableFuture<Void> answer = failAt("second looks for inner commits",
				new CannotAcquireLockException("deadlock"));
		CompletableFuture<Void> failing = reaching("second looks for inner commits", this.second.commit());
		this.third.commit().join();
		answer.complete(null);
		assertThatException().isThrownBy(failing::join).withCauseInstanceOf(CannotAcquireLockException.class);
		assertThat(this.events).contains("third claims a").doesNotContain("second's a is verified");
	}

	@Test
	void claimThatIsGivenUpBecauseOfAnotherGuardWaitsForItsBorrower() {
		this.second.begin(this.a).join();
		this.third.begin(this.a).join();
		this.second.rollBack().join();
		this.guards.add(new ScriptedGuard());
		CompletableFuture<Void> answer = new CompletableFuture<>();
		this.script.put("first claims a", () -> this.script.put("first claims a", () -> {
			answer.join();
			throw new CannotAcquireLockException("deadlock");
		}));
		this.first.begin().join();
		CompletableFuture<Void> entering = this.first.blocked(this.first.run(() -> CurrentLock.attach(this.a).close()));
		CompletableFuture<Void> commit = pauseAt("third commits");
		CompletableFuture<Void> borrowing = reaching("third commits", this.third.commit());
		answer.complete(null);
		assertThat(entering).failsWithin(Duration.ofMillis(200)).withThrowableOfType(TimeoutException.class);
		commit.complete(null);
		borrowing.join();
		assertThatException().isThrownBy(entering::join).withCauseInstanceOf(CannotAcquireLockException.class);
	}

	private void beginBoth() {
		this.first.begin(this.a).join();
		this.second.begin(this.a).join();
		assertThat(this.events).containsExactly("first claims a");
		this.events.clear();
	}

	/** Otherwise, a borrower would not wait for a verification that is merely slow. */
	private void confirmNothing() {
		this.store.reset();
	}

	private CompletableFuture<Void> reaching(String event, CompletableFuture<Void> step) {
		await().pollInterval(Duration.ofMillis(2)).until(() -> this.events.contains(event));
		return step;
	}

	private LockLease acquire(String key) {
		return this.locks.acquireDetached(request(key));
	}

	private static LockRequest request(String key) {
		return LockRequest.of(key).withMode(LockMode.CORRECTNESS).withWaitTime(Duration.ZERO);
	}

	/** Return what lets the thread of an event go on. */
	private CompletableFuture<Void> pauseAt(String event) {
		CompletableFuture<Void> resumed = new CompletableFuture<>();
		this.script.put(event, resumed::join);
		return resumed;
	}

	/** As {@link #pauseAt}, and the thread then gets an exception. */
	private CompletableFuture<Void> failAt(String event, RuntimeException failure) {
		CompletableFuture<Void> resumed = new CompletableFuture<>();
		this.script.put(event, () -> {
			resumed.join();
			throw failure;
		});
		return resumed;
	}

	private void does(String action) {
		happens(Thread.currentThread().getName() + " " + action);
	}

	private void happens(String event) {
		this.events.add(event);
		Optional.ofNullable(this.script.remove(event)).ifPresent(Runnable::run);
	}

	@SuppressWarnings("serial")
	private final class RecordingManager extends JdbcTransactionManager {

		RecordingManager() {
			super(new DriverManagerDataSource("jdbc:h2:mem:"));
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
			does("commits");
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
			does("rolls back");
		}

	}

	private final class ScriptedGuard implements FencingGuard {

		@Override
		public void claim(String resource, FencingToken token) {
			does("claims " + key(resource) + " again");
		}

		@Override
		public Runnable claimInTransaction(String resource, FencingToken token, boolean hasRead) {
			does("claims " + key(resource));
			String claim = Thread.currentThread().getName() + "'s " + key(resource);
			return () -> happens(claim + " is verified");
		}

		@Override
		public void recordCommit(String resource, FencingToken token) {
			does("records its commit");
		}

		@Override
		public void checkCommits(String resource, FencingToken token) {
			does("looks for inner commits");
		}

		@Override
		public boolean joinsCurrentTransaction() {
			return TransactionSynchronizationManager.isActualTransactionActive();
		}

		@Override
		public boolean keepsFirstClaim() {
			return true;
		}

		private static String key(String resource) {
			return resource.replaceAll(".*[{]|[}]", "");
		}

	}

}
