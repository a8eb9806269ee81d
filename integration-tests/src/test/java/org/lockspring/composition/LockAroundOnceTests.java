package org.lockspring.composition;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A duplicate begins no transaction, which is no mistake of the lock around it. */
@Tag("extended")
@UsesServer("h2")
class LockAroundOnceTests {

	@ParameterizedTest
	@ValueSource(strings = { "memory", "jdbc" })
	void caughtDuplicateLeavesNoUnusedToken(String backend) {
		Wallets.application(backend, Events.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Runnable delivery = () -> context.getBean(Events.class).book(() -> wallets.add(1));
			wallets.withoutTransaction(delivery);

			wallets.withoutTransaction(
					() -> assertThatExceptionOfType(WorkAlreadyDoneException.class).isThrownBy(delivery::run));

			assertThat(wallets.balance()).isEqualTo(101);
			assertThat(Wallets.reports(context)).isEmpty();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "memory", "jdbc" })
	void skippedJobExcusesOnlyTheCallAroundIt(String backend) {
		Wallets.application(backend, Events.class).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			Runnable job = () -> context.getBean(Events.class).closeYear(() -> wallets.add(1));
			wallets.withoutTransaction(job);
			wallets.withoutTransaction(job);
			assertThat(Wallets.reports(context)).isEmpty();

			wallets.withoutTransaction(wallets::balance);
			assertThat(Wallets.reports(context)).singleElement().asString().contains("unused-token");
		});
	}

	static class Events {

		@DistributedLock(key = "payment", mode = LockMode.CORRECTNESS, once = "forever")
		void book(Runnable work) {
			work.run();
		}

		@DistributedLock(key = "year", mode = LockMode.CORRECTNESS, once = "@yearly", onBusy = OnBusy.SKIP)
		void closeYear(Runnable work) {
			work.run();
		}

	}

}
