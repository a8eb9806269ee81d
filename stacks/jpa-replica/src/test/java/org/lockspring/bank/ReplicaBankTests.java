package org.lockspring.bank;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

@UsesServer({ "redis", "postgresql-current" })
class ReplicaBankTests {

	@ParameterizedTest
	@ValueSource(strings = { "redis", "jdbc", "transaction" })
	void bankIsCorrectAndGetsNoReport(String backend) {
		ReplicaStack stack = new ReplicaStack();
		try (Bank bank = new Bank(stack, backend)) {
			Branch branch = bank.branches().get(0);
			assertThat(branch.bean(RedisConnectionFactory.class)).isInstanceOf(JedisConnectionFactory.class);
			Workload.check(bank);
			checkThatOnlyUnlockedReadsLag(branch, new JdbcTemplate(stack.replica()));
			assertThat(bank.reports()).isEmpty();
		}
	}

	private static void checkThatOnlyUnlockedReadsLag(Branch branch, JdbcTemplate replica) {
		Ledger ledger = branch.bean(Ledger.class);
		TransactionTemplate transaction = branch.bean(TransactionTemplate.class);
		replica.execute("SELECT pg_wal_replay_pause()");
		await().until(() -> replica.queryForObject("SELECT pg_get_wal_replay_pause_state()", String.class),
				"paused"::equals);
		long old = ledger.balance(0);
		transaction.executeWithoutResult((status) -> ledger.setBalance(0, old + 1));

		branch.bean(LockTemplate.class).execute(LockRequest.of("deposit").withMode(LockMode.CORRECTNESS), (lease) -> {
			assertThat(ledger.balance(0)).as("under a lock").isEqualTo(old + 1);
			transaction.executeWithoutResult((status) -> ledger.setBalance(0, old + 2));
			return true;
		});
		assertThat(ledger.balance(0)).as("without a lock").isEqualTo(old);

		replica.execute("SELECT pg_wal_replay_resume()");
		await().until(() -> ledger.balance(0) == old + 2);
	}

}
