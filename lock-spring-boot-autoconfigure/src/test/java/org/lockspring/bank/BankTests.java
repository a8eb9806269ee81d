package org.lockspring.bank;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.bank.Calls.Mix;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Generated calls of real threads that wait for each other: see docs/laws.md. The seed
 * repeats the calls, but not their interleaving.
 */
@Tag("slow")
@Tag("matrix")
@UsesServer("redis")
class BankTests {

	/** The nested requests of each setup. A quarter as many plain ones precede them. */
	private static final int REQUESTS = Integer.getInteger("bank.requests", 500);

	private static final long SEED = Long.getLong("bank.seed", 1);

	@ParameterizedTest
	@ValueSource(strings = { "redis", "jdbc", "transaction" })
	@UsesServer("postgresql")
	void postgres(String backend) {
		check("postgresql", backend);
	}

	@ParameterizedTest
	@ValueSource(strings = { "redis", "jdbc", "transaction" })
	@UsesServer("mysql")
	void mySql(String backend) {
		check("mysql", backend);
	}

	private static void check(String platform, String backend) {
		try (Bank bank = new Bank(platform, backend)) {
			Outcomes outcomes = bank.run(SEED - 1, Mix.PLAIN, REQUESTS / 4);
			assertThat(outcomes.of(Call::readsNothingBeforeItsLastLock)).as("plain calls alone").containsOnly("done");

			bank.run(SEED, Mix.NESTED, REQUESTS / 2);
			System.out.printf("Bank: %s on %s, seed %d%n%s", backend, platform, SEED, outcomes.describe());
			assertThat(bank.violations()).as("without faults").isEmpty();
			List<String> plain = outcomes.of(Call::readsNothingBeforeItsLastLock);
			if (platform.equals("mysql") && !backend.equals("transaction")) {
				// A gap lock between nested calls can delay plain ones: see guarantees.md
				assertThat(plain).doesNotContain(Outcomes.OLD_SNAPSHOT);
			}
			else {
				assertThat(plain).containsOnly("done");
			}

			bank.run(SEED + 1, Mix.ROBBED, REQUESTS / 2);
			System.out.printf("Bank: %s on %s, including %d stolen locks%n%s", backend, platform, outcomes.robberies(),
					outcomes.describe());
			assertThat(bank.violations()).as("with stolen locks").isEmpty();
			assertThat(outcomes.robberies()).isPositive();
		}
	}

}
