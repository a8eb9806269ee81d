package org.lockspring.composition;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** With {@code lock.enabled=false}, transactions end as they do in production. */
@UsesServer("h2")
class DisabledLocksTests {

	@ParameterizedTest
	@CsvSource({ "transaction, true, 100", "transaction, false, 100", "memory, true, 111", "memory, false, 111" })
	void failureRollsBackWhatTheBackendWouldRollBack(String backend, boolean enabled, int balance) {
		Wallets.application(backend).withPropertyValues("lock.enabled=" + enabled).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			assertThatIllegalStateException().isThrownBy(() -> wallets.withoutTransaction(() -> {
				wallets.add(1);
				throw new IllegalStateException();
			}));
			assertThatIllegalStateException().isThrownBy(() -> context.getBean(LockTemplate.class)
				.execute(LockRequest.of(Wallets.KEY).withMode(LockMode.CORRECTNESS), (lease) -> {
					wallets.add(10);
					throw new IllegalStateException();
				}));
			assertThat(wallets.balance()).isEqualTo(balance);
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void caughtFailureOfAReenteredMethodStillCommits(boolean enabled) {
		Wallets.application("transaction").withPropertyValues("lock.enabled=" + enabled).run((context) -> {
			Wallets wallets = context.getBean(Wallets.class);
			wallets.withoutTransaction(() -> {
				wallets.add(1);
				assertThatIllegalStateException().isThrownBy(() -> wallets.withoutTransaction(() -> {
					throw new IllegalStateException();
				}));
			});
			assertThat(wallets.balance()).isEqualTo(101);
		});
	}

}
