package org.lockspring.bank;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.UsesServer;

/**
 * Generated calls of real threads that wait for each other: see
 * docs/internals/testing.md. The seed repeats the calls, but not their interleaving.
 */
@Tag("slow")
@UsesServer("redis")
class BankTests {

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
		try (Bank bank = new Bank(new OpenInViewStack(platform), backend)) {
			Workload.check(bank);
		}
	}

}
