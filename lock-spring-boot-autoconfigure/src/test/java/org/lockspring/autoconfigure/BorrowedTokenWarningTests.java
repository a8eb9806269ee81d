package org.lockspring.autoconfigure;

import java.util.List;
import java.util.function.Supplier;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockMode;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.annotation.RequiresFencingToken;
import org.lockspring.core.ReactiveSenderLocks;
import org.lockspring.core.SenderLocks;
import org.lockspring.leader.LeaderElection;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The warning about an unused token, for methods that do not acquire their lease. */
@UsesServer("h2")
@ExtendWith(OutputCaptureExtension.class)
class BorrowedTokenWarningTests {

	private static final String HEADER = "\"k\";token=\"1\"";

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
				LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class))
		.withPropertyValues(LongTtl.PROPERTY, "lock.wait-time=0");

	@Test
	void eachJobOfALeaderIsCheckedByItself(CapturedOutput output) {
		this.runner.withBean(Jobs.class).run((context) -> {
			await()
				.until(() -> context.getBeanProvider(LeaderElection.class).stream().allMatch(LeaderElection::isLeader));
			Jobs jobs = context.getBean(Jobs.class);
			assertThat(List.of(jobs.fenced(), jobs.bare(), jobs.bare(), jobs.efficient())).containsOnly("ran");
			assertThat(output).containsOnlyOnce("did not read its fencing token")
				.contains("Jobs#bare(): it has mode = CORRECTNESS");
		});
	}

	@Test
	void aReceiverIsReportedUnlessItUsesTheToken(CapturedOutput output) {
		this.runner.withBean(SenderLocks.class, () -> new SenderLocks(LongTtl.settings("app"), List::of, () -> HEADER))
			.withBean(ReactiveSenderLocks.class)
			.withBean(Receiver.class)
			.run((context) -> {
				Receiver receiver = context.getBean(Receiver.class);
				for (Supplier<Object> work : List.<Supplier<Object>>of(CurrentLock::fencingToken, () -> "nothing")) {
					assertThat(output).doesNotContain("did not read its fencing token");
					receiver.blocking(work);
					receiver.reactive(work)
						.contextWrite((request) -> request.put(FencingTokenHeader.NAME, HEADER))
						.block();
				}
				assertThat(output).containsOnlyOnce("Receiver#blocking(Supplier): it has mode = CORRECTNESS")
					.containsOnlyOnce("Receiver#reactive(Supplier): it has mode = CORRECTNESS");
			});
	}

	static class Jobs {

		@Transactional
		@LeaderOnly(value = "books", mode = LockMode.CORRECTNESS)
		public String fenced() {
			return "ran";
		}

		@LeaderOnly(value = "books", mode = LockMode.CORRECTNESS)
		public String bare() {
			return "ran";
		}

		@LeaderOnly(value = "reports", mode = LockMode.EFFICIENCY)
		public String efficient() {
			return "ran";
		}

	}

	static class Receiver {

		@RequiresFencingToken(resource = "k")
		public Object blocking(Supplier<Object> work) {
			return work.get();
		}

		@RequiresFencingToken(resource = "k")
		public Mono<Object> reactive(Supplier<Object> work) {
			return Mono.just(work.get());
		}

	}

}
