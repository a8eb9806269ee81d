package org.lockspring.messaging.internal.jms;

import java.util.Objects;

import jakarta.jms.Connection;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.JMSException;
import jakarta.jms.Session;
import org.jspecify.annotations.Nullable;

import org.springframework.jms.connection.JmsResourceHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Observes whether a listener uses the container's transaction, as a {@code JmsTemplate}
 * does. A second call in that transaction would send its messages twice.
 */
final class SessionUse implements AutoCloseable {

	private final Runnable restore;

	private boolean possible = TransactionSynchronizationManager.isActualTransactionActive();

	SessionUse(@Nullable ConnectionFactory factory, Session session) throws JMSException {
		Object bound = (factory != null && session.getTransacted())
				? TransactionSynchronizationManager.getResource(factory) : null;
		// The holder of a transaction manager has state that must not be replaced
		if (factory == null || !(bound instanceof JmsResourceHolder holder) || holder.isSynchronizedWithTransaction()) {
			this.possible |= bound != null;
			this.restore = () -> {
			};
			return;
		}
		bind(factory, new Observed(Objects.requireNonNullElse(holder.getSession(), session)));
		this.restore = () -> bind(factory, holder);
	}

	private static void bind(ConnectionFactory factory, JmsResourceHolder holder) {
		TransactionSynchronizationManager.unbindResourceIfPossible(factory);
		TransactionSynchronizationManager.bindResource(factory, holder);
	}

	boolean isPossible() {
		return this.possible;
	}

	@Override
	public void close() {
		this.restore.run();
	}

	private final class Observed extends JmsResourceHolder {

		Observed(Session session) {
			super(session);
		}

		@Override
		public @Nullable Session getSession() {
			SessionUse.this.possible = true;
			return super.getSession();
		}

		@Override
		public <S extends Session> @Nullable S getSession(Class<S> type, @Nullable Connection connection) {
			SessionUse.this.possible = true;
			return super.getSession(type, connection);
		}

	}

}
