package org.lockspring.composition;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockRetryPredicate;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** A call that has committed never tells its caller to retry, on any backend. */
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class CommittedCallTests {

	private static final Predicate<Throwable> RETRY = new LockRetryPredicate();

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void depositWhoseCallbackFindsABusyLockIsNotRepeated(String backend) {
		run(backend, (app) -> {
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> app.retried.run(() -> app.wallets.inTransaction(() -> {
					app.wallets.add(1);
					afterCommit(app::meetBusyLock);
				})))
				.matches(RETRY.negate());
			assertThat(app.wallets.balance()).isEqualTo(101);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void callersTransactionWhoseCallbackFindsABusyLockIsNotRepeated(String backend) {
		run(backend, (app) -> {
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> app.retried.run(() -> app.transaction.executeWithoutResult((status) -> {
					app.wallets.inTransaction(() -> app.wallets.add(1));
					afterCommit(app::meetBusyLock);
				})))
				.matches(RETRY.negate());
			assertThat(app.wallets.balance()).isEqualTo(101);
		});
	}

	/** The application's own exception does not pass the template that threw it first. */
	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void commitCountsForTheLockWhateverItsCallbackThrows(String backend) {
		run(backend, (app) -> assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> app.wallets.inTransaction(() -> afterCommit(() -> {
				throw new LockNotAcquiredException("busy");
			})))
			.matches(RETRY.negate()));
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void callbackCanRetryItsOwnLock(String backend) {
		run(backend, (app) -> {
			AtomicInteger attempts = new AtomicInteger();
			app.wallets.inTransaction(() -> afterCommit(() -> app.retried.run(() -> {
				if (attempts.incrementAndGet() < 3) {
					app.meetBusyLock();
				}
			})));
			assertThat(attempts).hasValue(3);
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void reenteredCallWithACommitOfItsOwnIsNotRepeated(String backend) {
		run(backend, (app) -> {
			app.wallets.inTransaction(() -> assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> app.retried.run(() -> app.wallets.withoutTransaction(() -> {
					app.inNewTransaction("deposit", false, () -> app.wallets.add(1));
					app.meetBusyLock();
				}))));
			assertThat(app.wallets.balance()).isEqualTo(101);
		});
	}

	@Test
	void onceThatIsRetriedInsideItsFailedTransactionNamesTheCause() {
		run("memory",
				(app) -> assertThatThrownBy(() -> app.transaction
					.executeWithoutResult((status) -> app.retried.run(() -> app.retried.once(app::meetBusyLock))))
					.hasMessageContainingAll("already begun the work", "Retry the whole transaction"));
	}

	@Test
	void separateTransactionUnderATransactionLockIsReportedOnceAndCommits(CapturedOutput output) {
		run("transaction", (app) -> {
			for (int i = 0; i < 2; i++) {
				app.wallets.inTransaction(() -> {
					app.inNewTransaction("query", true, app.wallets::balance);
					app.inNewTransaction("audit", false, () -> app.wallets.add(1));
					afterCommit(() -> app.inNewTransaction("listener", false, () -> app.wallets.add(10)));
				});
			}
			assertThat(app.wallets.balance()).isEqualTo(122);
		});
		assertThat(output.getOut().lines().filter((line) -> line.contains("is separate from"))).singleElement()
			.asString()
			.contains("WARN", "'audit'", "'wallet'", "REQUIRES_NEW");
	}

	private static void afterCommit(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				callback.run();
			}

		});
	}

	private static void run(String backend, Consumer<Application> test) {
		Wallets.application(backend, Retried.class).withPropertyValues("lock.on-mistake=fail").run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			try (LockLease busy = locks.acquireDetached(LockRequest.of("busy"))) {
				test.accept(new Application(context.getBean(Wallets.class), context.getBean(Retried.class), locks,
						context.getBean(TransactionTemplate.class)));
			}
		});
	}

	private record Application(Wallets wallets, Retried retried, LockTemplate locks, TransactionTemplate transaction) {

		void meetBusyLock() {
			this.locks.execute(LockRequest.of("busy").withWaitTime(Duration.ZERO), (lease) -> true);
		}

		void inNewTransaction(String name, boolean readOnly, Runnable work) {
			TransactionTemplate separate = new TransactionTemplate(this.transaction.getTransactionManager());
			separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			separate.setName(name);
			separate.setReadOnly(readOnly);
			separate.executeWithoutResult((status) -> work.run());
		}

	}

	@EnableResilientMethods
	static class Retried {

		@Retryable(predicate = LockRetryPredicate.class, delay = 1)
		public void run(Runnable call) {
			call.run();
		}

		@DistributedLock(key = "invoice", mode = LockMode.CORRECTNESS, once = "forever")
		public void once(Runnable work) {
			work.run();
		}

	}

}
