package org.lockspring.manual;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingToken;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.annotation.Autowired;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The examples of {@code reference/template.md} that the Javadoc does not share. */
class TemplateExamplesTests extends ExampleFixture {

	private final Work labels = new Work();

	private final Work importer = new Work();

	private Printer printer = (id, token) -> assertThat(token).isNotNull();

	@Test
	void eachMethodRunsItsCallbackUnderTheLock() {
		// These two throw a LockNotAcquiredException if the lock is busy
		String label = this.locks.execute("order:7", (lease) -> this.labels.print(7));
		this.locks.executeWithoutResult("order:7", (lease) -> this.labels.archive(7));

		// This one returns an empty Optional instead
		Optional<String> copy = this.locks.tryExecute("order:7", (lease) -> this.labels.print(7));

		assertThat(copy).contains(label);
		assertThat(this.labels.requests).extracting(LockRequest::key).containsExactly("order:7", "order:7", "order:7");
	}

	@Test
	void onlyTheTryMethodAcceptsABusyLock() throws Throwable {
		assertNeeds("order:7", () -> this.locks.execute("order:7", LockLease::key));
		assertNeeds("order:7", () -> this.locks.executeWithoutResult("order:7", LockLease::key));
		this.faults.makeBusy("order:7");
		assertThat(this.locks.tryExecute("order:7", LockLease::key)).isEmpty();
	}

	@Test
	void futureHoldsTheLockUntilTheOtherThreadHasWorked() {
		List<Runnable> tasks = new ArrayList<>();
		Executor executor = tasks::add;
		CompletableFuture<String> label = this.locks.executeAsync("order:7", (lease) -> CompletableFuture
			.supplyAsync(() -> CurrentLock.with(lease, () -> this.labels.print(7)), executor));

		assertThat(CurrentLock.leases()).isEmpty();
		assertThat(this.locks.isLocked("order:7")).isTrue();
		tasks.forEach(Runnable::run);
		assertThat(label.join()).isEqualTo("Label 7");
		awaitFree("order:7");
	}

	@Test
	void releaseReportsALoss() {
		printWithLease();
		awaitFree("order:7");
		this.printer = (id, token) -> this.faults.lose("order:" + id);
		assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(this::printWithLease);
	}

	private void printWithLease() {
		LockRequest request = LockRequest.of("order:7").withMode(LockMode.CORRECTNESS);
		try (LockLease lease = this.locks.acquire(request)) {
			this.printer.print(7, lease.fencingToken());
			// Unlike close(), this throws an exception if the lock was lost
			lease.release();
		}
	}

	@Test
	void eachSubscriptionNeedsTheLock(@Autowired ReactiveLockTemplate reactiveLocks) throws Throwable {
		// Each subscription acquires the lock without blocking, and holds it to the end
		Mono<String> label = reactiveLocks.execute("order:7", (lease) -> Mono.just("Label 7"));

		assertNeeds("order:7", () -> assertThat(label.block()).isEqualTo("Label 7"));
	}

	@Test
	void callTakesAnyFreePermit() {
		this.faults.makeBusy("import");
		this.faults.makeBusy("import#2");
		importWithPermit();
		assertThat(this.importer.requests).hasSize(1);
		awaitFree("import#3");
		this.faults.makeBusy("import#3");
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(this::importWithPermit);
	}

	private void importWithPermit() {
		// Takes one of three separate locks in the store: import, import#2 or import#3
		this.locks.executeWithoutResult(LockRequest.of("import").withPermits(3), (lease) -> this.importer.run());
	}

	@Test
	void readersShareAKeyAndExcludeTheWriter() {
		// An ordinary lock is the write lock. Any number of readers hold the key at once
		LockRequest write = LockRequest.of("prices").withWaitTime(Duration.ofSeconds(5));
		LockRequest read = write.withShared(true);

		try (LockLease first = this.locks.acquireDetached(read); LockLease second = this.locks.acquireDetached(read)) {
			assertThat(List.of(first, second)).allMatch(LockLease::isValid);
			assertThat(this.locks.tryAcquire(write.withWaitTime(Duration.ZERO))).isEmpty();
		}
		assertThat(this.locks.execute(write, LockLease::isValid)).isTrue();
	}

	@Test
	void callbackOfSeveralLocksReceivesTheLastKeyInSortOrder() throws Throwable {
		// Acquires both locks or none. The order of the keys cannot cause a deadlock
		List<LockRequest> requests = List.of(LockRequest.of("wallet:bob"), LockRequest.of("wallet:alice"));
		// The callback receives the lease of the last key in sort order: wallet:bob
		String key = this.locks.executeAll(requests, (lease) -> lease.key());

		assertThat(key).isEqualTo("wallet:bob");
		awaitFree("wallet:alice");
		assertNeeds("wallet:alice", () -> this.locks.executeAll(requests, LockLease::key));
	}

	@Test
	void nestedCallReentersTheLock() {
		String label = this.locks.execute("order:7",
				(outer) -> this.locks.execute("order:7", (inner) -> this.labels.print(7)));

		assertThat(label).isEqualTo("Label 7");
	}

	@Test
	void acquiredLeaseIsReenteredOnlyInsideWith() {
		assertThat(printUnderAcquiredLease()).isEqualTo("Label 7");
		try (LockLease lease = this.locks.acquire("order:7")) {
			assertThat(this.locks.tryExecute(lease.key(), LockLease::key)).isEmpty();
		}
	}

	private String printUnderAcquiredLease() {
		try (LockLease lease = this.locks.acquire("order:7")) {
			// Without CurrentLock.with, the key would be busy, even on this thread
			return CurrentLock.with(lease, () -> this.locks.execute("order:7", (inner) -> this.labels.print(7)));
		}
	}

	interface Printer {

		void print(long id, FencingToken token);

	}

}
