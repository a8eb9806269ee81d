package org.lockspring.composition;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.UsesServer;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Code that was written for Redisson's {@code RLock}, and one lost lock. */
@Tag("extended")
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class LostUnlockTests {

	private static final String DUE = "unlock() is still due";

	private static final LockRequest FENCED = LockRequest.of(Wallets.KEY).withMode(LockMode.CORRECTNESS);

	@ParameterizedTest
	@EnumSource
	void recipeOfTheGuideLeavesNothingBehind(LockMode mode, CapturedOutput output) {
		Wallets.application("memory").run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRegistry registry = new LockRegistry(locks, mode);

			Throwable failure = catchThrowable(() -> new Stock(() -> lose(locks)).order(registry, "7"));

			assertThat(failure instanceof LockOutcomeUnknownException).isEqualTo(mode == LockMode.CORRECTNESS);
			assertThat(output).containsOnlyOnce(DUE);
			assertThat(CurrentLock.leases()).isEmpty();
			new Stock(() -> deposit(context)).order(registry, "7");
			assertThat(locks.locks()).isEmpty();
			deposit(context);
			assertThat(context.getBean(Wallets.class).balance()).isEqualTo(102);
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void laterTransactionOfTheThreadSaysThatTheUnlockIsDue(boolean successor) {
		Wallets.application("memory").run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Lock lock = context.getBean(LockRegistry.class).obtain(FENCED);
			assertThat(lock.tryLock()).isTrue();
			try {
				lose(context.getBean(LockTemplate.class));
				if (successor) {
					await().ignoreException(LockNotAcquiredException.class)
						.untilAsserted(() -> wallets.inTransaction(wallets::balance));
				}

				assertThatThrownBy(() -> deposit(context))
					.isExactlyInstanceOf(successor ? StaleFencingTokenException.class : LockLostException.class)
					.hasMessageContaining(DUE);
				assertThatExceptionOfType(LockLostException.class).isThrownBy(lock::tryLock).withMessageContaining(DUE);
			}
			finally {
				assertThatExceptionOfType(LockOutcomeUnknownException.class).isThrownBy(lock::unlock)
					.withMessageNotContaining(DUE);
			}

			deposit(context);
			assertThat(wallets.balance()).isEqualTo(101);
		});
	}

	@Test
	void lockWithoutAnOpenHoldIsNotAdvisedToUnlock(CapturedOutput output) {
		Wallets.application("memory").run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			try (LockLease lease = locks.acquire(FENCED)) {
				CurrentLock.with(lease, () -> {
					Lock entered = context.getBean(LockRegistry.class).obtain(FENCED);
					assertThat(entered.tryLock()).isTrue();
					entered.unlock();
					return null;
				});
				lose(locks);

				assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> deposit(context))
					.withMessageNotContaining(DUE);
			}
			assertThat(output).contains("was lost").doesNotContain(DUE);
		});
	}

	@Test
	void minHoldReplacesALeaseThatIsNeverUnlocked() {
		Wallets.application("memory", Mails.class).run((context) -> {
			Mails mails = context.getBean(Mails.class);

			mails.send();

			assertThat(CurrentLock.leases()).isEmpty();
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(mails::send);
			assertThat(CompletableFuture.runAsync(mails::send)).failsWithin(Duration.ofMinutes(1))
				.withThrowableThat()
				.withCauseInstanceOf(LockNotAcquiredException.class);
		});
	}

	private static void lose(LockTemplate locks) {
		assertThat(locks.locks()).singleElement().matches((held) -> locks.revoke(held.key(), held.owner(), "a test"));
	}

	/** Write in a transaction that has no lock of its own. */
	private static void deposit(BeanFactory application) {
		new TransactionTemplate(application.getBean(PlatformTransactionManager.class))
			.executeWithoutResult((status) -> application.getBean(Wallets.class).add(1));
	}

	private record Stock(Runnable work) {

		void order(LockRegistry registry, String sku) throws InterruptedException {
			Lock lock = registry.obtain("stock:" + sku);
			if (!lock.tryLock(3, TimeUnit.SECONDS)) {
				throw new IllegalStateException("Try again later");
			}
			try {
				reserve(sku);
			}
			finally {
				lock.unlock();
			}
		}

		void reserve(String sku) {
			assertThat(CurrentLock.isHeld("stock:" + sku)).isTrue();
			this.work.run();
		}

	}

	static class Mails {

		@DistributedLock(key = "mail", minHold = "1h", ttl = "1h")
		void send() {
		}

	}

}
