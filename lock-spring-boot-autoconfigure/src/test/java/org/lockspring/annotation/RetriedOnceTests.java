package org.lockspring.annotation;

import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;

/** Each attempt has a transaction of its own, although all share one lease. */
@Tag("extended")
class RetriedOnceTests {

	@Test
	void onlyTheAttemptThatSucceedsCommits() {
		WorkOnceStartTests.withDatabase(Invoices.class)
			.withUserConfiguration(Retries.class)
			.withPropertyValues("lock.on-mistake=fail")
			.run((context) -> {
				JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
				jdbc.execute("CREATE TABLE invoice (attempt INT)");
				Invoices invoices = context.getBean(Invoices.class);
				AtomicInteger attempts = new AtomicInteger();
				invoices.create(jdbc, attempts);
				invoices.create(jdbc, attempts);
				assertThat(attempts).hasValue(3);
				assertThat(jdbc.queryForList("SELECT attempt FROM invoice", Integer.class)).containsExactly(3);
			});
	}

	@Configuration(proxyBeanMethods = false)
	@EnableResilientMethods
	static class Retries {

	}

	static class Invoices {

		@Retryable(delay = 1)
		@Transactional
		@DistributedLock(key = "invoices", mode = LockMode.CORRECTNESS, once = "0 0 0 29 2 *", minHold = "20s",
				onBusy = OnBusy.SKIP)
		public void create(JdbcTemplate jdbc, AtomicInteger attempts) {
			jdbc.update("INSERT INTO invoice VALUES (?)", attempts.incrementAndGet());
			Assert.state(attempts.get() == 3, "The printer does not respond");
		}

	}

}
