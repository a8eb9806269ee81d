package org.lockspring.transaction;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.transaction.internal.fence.DeferredRelease;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/** A key may hold what a user has typed, and must not write lines of the log. */
@ExtendWith(OutputCaptureExtension.class)
class KeyInMessagesTests {

	private static final String KEY = "order\nERROR forged \u001b[2J";

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final List<FencingGuard> guards = new ArrayList<>();

	private final TransactionFence fence = new TransactionFence(() -> this.guards, true, () -> false, new Reporter());

	private final LockTemplate locks = new LockTemplate(new LockBackends(this.store, this.store),
			new LockSettings("app"), List.of(this.fence, new DeferredRelease(new Reporter())), Runnable::run,
			(event) -> {
				throw new IllegalStateException("A listener that fails");
			});

	private final TransactionTemplate transaction = transaction();

	private TransactionTemplate transaction() {
		PlainTransactionManager manager = new PlainTransactionManager();
		manager.addListener(this.fence);
		return new TransactionTemplate(manager);
	}

	@AfterEach
	void close() {
		this.locks.close();
	}

	private static LockRequest correct() {
		return LockRequest.of(KEY).withMode(LockMode.CORRECTNESS);
	}

	private static void assertIsOneLine(ThrowingCallable call) {
		Throwable failure = catchThrowable(call);
		assertThat(failure).isNotNull();
		assertThat(failure.getMessage()).contains("order?ERROR forged ?[2J");
	}

	private static void assertLogged(CapturedOutput output, String... messages) {
		assertThat(output).contains(messages).contains("order?ERROR forged ?[2J").doesNotContain("\u001b");
		assertThat(output.toString().lines()).noneMatch((line) -> line.startsWith("ERROR forged"));
	}

	@Test
	void exceptionsAboutALease() {
		assertIsOneLine(() -> CurrentLock.lease(KEY));
		LockLease lease = this.locks.acquire(KEY);
		assertIsOneLine(() -> CurrentLock.fencingToken(KEY));
		assertIsOneLine(() -> this.locks.acquire(correct()));
		lease.close();
		assertIsOneLine(() -> lease.extend(Duration.ofSeconds(1)));
	}

	@Test
	void exceptionsOfTheRegistry() {
		LockRegistry registry = new LockRegistry(this.locks, LockMode.CORRECTNESS);
		assertThat(registry.obtain(KEY)).hasToString("Lock 'order?ERROR forged ?[2J'");
		assertIsOneLine(() -> registry.obtain(KEY).unlock());
		registry.obtain(KEY).lock();
		this.store.reset();
		assertIsOneLine(() -> registry.obtain(KEY).unlock());
	}

	@Test
	void warningsOfALoss(CapturedOutput output) {
		LockLease lease = this.locks.acquire(KEY);
		this.store.reset();
		lease.close();
		assertLogged(output, "A listener failed while handling the loss", "was lost while held");
	}

	@Test
	void warningsOfATransactionThatIsNotFenced(CapturedOutput output) {
		this.transaction.executeWithoutResult((status) -> this.locks.execute(KEY, (lease) -> null));
		this.locks.execute(correct(), (lease) -> {
			this.transaction.executeWithoutResult((status) -> {
			});
			return null;
		});
		assertLogged(output, "is kept until that completes", "connection pool", "no fencing guard watches its data");
	}

	@Test
	void warningsOfATransactionThatIsRefused(CapturedOutput output) {
		this.locks.execute(correct(), (lease) -> {
			this.guards.add(new RefusingGuard(new IllegalStateException("The guard does not answer")));
			catchThrowable(() -> this.transaction.executeWithoutResult((status) -> {
			}));
			return null;
		});
		this.guards.clear();
		this.guards.add((resource, token) -> {
			throw new StaleFencingTokenException(resource, token, new FencingToken(Long.MAX_VALUE), "a later one");
		});
		catchThrowable(() -> this.locks.acquire(correct()));
		assertLogged(output, "could not be fenced", "but its fencing token was refused");
	}

	@Test
	void exceptionOfALeaseThatEndsBeforeTheCommit() {
		this.locks.execute(correct(), (lease) -> {
			assertIsOneLine(() -> this.transaction.executeWithoutResult((status) -> lease.close()));
			return null;
		});
	}

	private record RefusingGuard(RuntimeException failure) implements FencingGuard {

		@Override
		public void claim(String resource, FencingToken token) {
			throw this.failure;
		}

		@Override
		public boolean joinsCurrentTransaction() {
			return TransactionSynchronizationManager.isActualTransactionActive();
		}

	}

	/** Of a resource that needs nothing. */
	private static final class PlainTransactionManager extends AbstractPlatformTransactionManager {

		@Override
		protected Object doGetTransaction() {
			return new Object();
		}

		@Override
		protected void doBegin(Object transaction, TransactionDefinition definition) {
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
		}

	}

}
