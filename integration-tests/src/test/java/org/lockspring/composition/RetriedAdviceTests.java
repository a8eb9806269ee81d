package org.lockspring.composition;

import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicInteger;

import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.UsesServer;

import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;

/** Spring Retry precedes {@code @Transactional}, and so the library's transaction too. */
@Tag("extended")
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

	/** Without a lock, such advice is correct if it is the last one. */
	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void adviceThatProceedsAgainWithoutACloneCannotSkipTheTransaction(String backend) {
		Wallets.application(backend, Bonus.class, HandwrittenRetry.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			AtomicInteger attempts = new AtomicInteger();
			Runnable work = () -> {
				wallets.add(1);
				Assert.state(attempts.incrementAndGet() >= 3, "not yet");
			};

			context.getBean(Bonus.class).pay(work);
			context.getBean(Bonus.class).pay(work);

			assertThat(attempts).hasValue(3);
			assertThat(wallets.balance()).isEqualTo(101);
		});
	}

	static class Bonus {

		@DistributedLock(key = "bonus", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public void pay(Runnable work) {
			work.run();
		}

	}

	static class HandwrittenRetry extends StaticMethodMatcherPointcutAdvisor {

		HandwrittenRetry() {
			super((MethodInterceptor) (invocation) -> {
				for (int attempt = 1;; attempt++) {
					try {
						return invocation.proceed();
					}
					catch (IllegalStateException ex) {
						if (attempt == 3) {
							throw ex;
						}
					}
				}
			});
		}

		@Override
		public boolean matches(Method method, Class<?> type) {
			return type == Bonus.class;
		}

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
