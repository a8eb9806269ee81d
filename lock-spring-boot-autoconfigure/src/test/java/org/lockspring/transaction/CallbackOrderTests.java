package org.lockspring.transaction;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.core.LocalLock;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.UsesServer;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** Which locks the callbacks of a transaction with several locks still have. */
@UsesServer("h2")
class CallbackOrderTests {

	private final List<String> seen = new ArrayList<>();

	private static Client client(boolean listener) {
		JdbcDataSource database = new JdbcDataSource();
		database.setUrl("jdbc:h2:mem:" + UUID.randomUUID());
		return Client.of(database, new MemoryLockBackend(), new Client.Options().guarded(false).listener(listener));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void lockOutlastsEarlierCallbacksAndWithAListenerAllOfThem(boolean listener) {
		try (Client client = client(listener)) {
			client.transaction.executeWithoutResult((status) -> {
				lock(client, "a", "b");
				watch(client);
				lock(client, "c", "d");
				watch(client);
			});
			assertThat(this.seen).isEqualTo(listener ? List.of("abcd", "abcd") : List.of("cd", ""));
			assertThat(client.locks.locks()).isEmpty();
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { TransactionDefinition.PROPAGATION_REQUIRES_NEW, TransactionDefinition.PROPAGATION_NESTED })
	void innerTransactionKeepsOnlyTheLocksThatEndWithIt(int propagation) {
		try (Client client = client(true)) {
			TransactionTemplate inner = new TransactionTemplate(client.manager);
			inner.setPropagationBehavior(propagation);
			client.transaction.executeWithoutResult((outer) -> {
				lock(client, "a");
				inner.executeWithoutResult((status) -> lock(client, "a", "b"));
				lock(client, "a", "c");
				watch(client);
			});
			assertThat(this.seen)
				.containsExactly((propagation == TransactionDefinition.PROPAGATION_NESTED) ? "abc" : "ac");
			assertThat(client.locks.locks()).isEmpty();
		}
	}

	@Test
	void transactionOfACallbackKeepsItsOwnLocks() {
		try (Client client = client(false)) {
			client.transaction.executeWithoutResult((outer) -> {
				afterCompletion(() -> client.requiresNew().executeWithoutResult((inner) -> {
					watch(client);
					lock(client, "a", "b");
				}));
				watch(client);
				lock(client, "a");
			});
			assertThat(this.seen).containsExactly("ab", "a");
			assertThat(client.locks.locks()).isEmpty();
		}
	}

	private static void lock(Client client, String... keys) {
		Stream.of(keys).forEach((key) -> client.locks.execute(key, (lease) -> true));
	}

	private void watch(Client client) {
		afterCompletion(() -> this.seen
			.add(client.locks.locks().stream().map(LocalLock::key).sorted().collect(Collectors.joining())));
	}

	private static void afterCompletion(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				callback.run();
			}

		});
	}

}
