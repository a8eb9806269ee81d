package org.lockspring.composition;

import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.testing.UsesServer;

import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;

/** Spring Retry precedes {@code @Transactional}, and so the library's transaction too. */
@UsesServer("h2")
class RetriedAdviceTests {

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void eachAttemptHasATransactionOfItsOwn(String backend) {
		Wallets.application(backend, Interest.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			AtomicInteger attempts = new AtomicInteger();
			context.getBean(Interest.class).pay(() -> {
				wallets.add(1);
				Assert.state(attempts.incrementAndGet() == 3, "not yet");
			});
			assertThat(wallets.balance()).isEqualTo(101);
		});
	}

	@EnableRetry
	static class Interest {

		@Retryable(backoff = @Backoff(1))
		@Transactional
		@DistributedLock(key = "interest", mode = LockMode.CORRECTNESS, once = "forever")
		public void pay(Runnable work) {
			work.run();
		}

	}

}
