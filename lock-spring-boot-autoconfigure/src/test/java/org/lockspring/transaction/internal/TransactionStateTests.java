package org.lockspring.transaction.internal;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.lockspring.internal.report.Reporter;
import org.lockspring.messaging.internal.Delivery;
import org.lockspring.testing.TestJvm;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;

class TransactionStateTests {

	private final JdbcTransactionManager manager = new JdbcTransactionManager(
			new DriverManagerDataSource("jdbc:h2:mem:"));

	private final TransactionTemplate transaction = new TransactionTemplate(this.manager);

	@Test
	void nothingStaysOnTheThreadAfterItsTransactions() {
		new TransactionFence(List::of, true, () -> false, new Reporter()).register(this.manager);
		this.transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		this.transaction.executeWithoutResult((outer) -> {
			this.transaction.executeWithoutResult((inner) -> inner.setRollbackOnly());
			assertThat(TransactionState.current().status()).contains(outer);
		});
		assertThat(isBound()).isFalse();
	}

	@Test
	void nothingStaysAfterATransactionWhoseManagerHasNoListener() {
		this.transaction.executeWithoutResult((status) -> {
			assertThat(TransactionState.current().callbacks()).isPresent();
			assertThat(isBound()).isTrue();
		});
		assertThat(isBound()).isFalse();
	}

	@Test
	void watcherOutlastsTransactionsUntilItIsRemoved() {
		new TransactionFence(List::of, true, () -> false, new Reporter()).register(this.manager);
		TransactionWatcher watcher = mock(TransactionWatcher.class);
		TransactionState.current().setWatcher(watcher);
		try {
			this.transaction.execute((status) -> "first");
			this.transaction.execute((status) -> "second");
		}
		finally {
			TransactionState.current().setWatcher(null);
		}
		verify(watcher, times(2)).committed();
		assertThat(isBound()).isFalse();
	}

	/** Every call that finds its lock busy asks for the thread's delivery. */
	@Test
	void applicationWithoutSpringTransactionsHasNoDelivery() {
		try (TestJvm program = TestJvm.start((jar) -> !jar.startsWith("spring-tx-"), WithoutTransactions.class)) {
			program.awaitOutput("Delivered: false");
		}
	}

	private static boolean isBound() {
		TransactionState first = TransactionState.current();
		return first.equals(TransactionState.current());
	}

	static final class WithoutTransactions {

		private WithoutTransactions() {
		}

		public static void main(String[] args) {
			System.out.println("Delivered: " + (Delivery.current() != null));
		}

	}

}
