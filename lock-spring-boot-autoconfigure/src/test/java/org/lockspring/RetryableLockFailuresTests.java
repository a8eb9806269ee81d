package org.lockspring;

import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.core.LockTemplate;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The recipe for Spring Retry. {@link LockRetryPredicateTests} has the rules. */
class RetryableLockFailuresTests {

	@Test
	void springRetryRepeatsOnlyWhatMatches() {
		new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(LockAutoConfiguration.class))
			.withPropertyValues("lock.efficiency.backend=memory")
			.withUserConfiguration(Checkout.class)
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				Checkout checkout = context.getBean(Checkout.class);
				AtomicInteger attempts = new AtomicInteger();
				LockLease other = locks.acquireDetached(LockRequest.of("account"));
				checkout.run(() -> {
					if (attempts.incrementAndGet() == 3) {
						other.close();
					}
					locks.execute("account", (lease) -> true);
				});
				assertThat(attempts).hasValue(3);

				assertThatThrownBy(() -> checkout.run(() -> {
					attempts.incrementAndGet();
					throw new ArithmeticException();
				})).isInstanceOf(ArithmeticException.class);
				assertThat(attempts).hasValue(4);
			});
	}

	@EnableRetry
	static class Checkout {

		@Retryable(exceptionExpression = "new org.lockspring.RetryableLockFailures().test(#root)",
				backoff = @Backoff(1))
		public void run(Runnable payment) {
			payment.run();
		}

	}

}
