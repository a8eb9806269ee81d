package org.lockspring.bank;

import java.util.List;

import org.lockspring.bank.Calls.Mix;
import org.lockspring.testing.Repetitions;

import static org.assertj.core.api.Assertions.assertThat;

/** The calls that every bank serves, and what must hold after them. */
final class Workload {

	/**
	 * The nested requests of each setup. Three quarters as many other ones precede them.
	 */
	private static final int REQUESTS = Repetitions.count("bank.requests", 160, 500);

	private static final long SEED = Repetitions.seed("bank.seed", 1);

	private Workload() {
	}

	static void check(Bank bank) {
		Outcomes outcomes = bank.run(SEED - 1, Mix.PLAIN, REQUESTS / 4);
		assertThat(outcomes.of(Call::readsNothingBeforeItsLastLock)).as("plain calls alone").containsOnly("done");

		bank.run(SEED - 2, Mix.RUSH, REQUESTS / 4);
		assertThat(outcomes.of(Call::readsNothingBeforeItsLastLock)).as("a rush on one account").containsOnly("done");

		bank.serveCustomers(SEED + 2, REQUESTS / 4);
		assertThat(bank.violations()).as("with double submissions and editors").isEmpty();

		bank.run(SEED, Mix.NESTED, REQUESTS / 2);
		System.out.printf("Bank: %s, seed %d%n%s", bank, SEED, outcomes.describe());
		assertThat(bank.violations()).as("without faults").isEmpty();
		List<String> plain = outcomes.of(Call::readsNothingBeforeItsLastLock);
		if (bank.isMySql() && bank.hasLeases()) {
			// A gap lock between nested calls can delay plain ones: see docs/limits.md
			assertThat(plain).doesNotContain(Outcomes.OLD_SNAPSHOT);
		}
		else {
			assertThat(plain).containsOnly("done");
		}

		bank.run(SEED + 1, Mix.ROBBED, REQUESTS / 2);
		System.out.printf("Bank: %s, including %d stolen locks%n%s", bank, outcomes.robberies(), outcomes.describe());
		assertThat(bank.violations()).as("with stolen locks").isEmpty();
		assertThat(outcomes.robberies()).isPositive();

		List<String> overtaking = bank.overtake();
		assertThat(bank.violations()).as("with an overtaken holder").isEmpty();
		assertThat(overtaking).as("the overtaken holder and its rival").endsWith("done").containsOnlyOnce("done");
	}

}
