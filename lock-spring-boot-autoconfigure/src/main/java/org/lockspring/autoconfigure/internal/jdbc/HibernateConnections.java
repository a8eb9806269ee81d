package org.lockspring.autoconfigure.internal.jdbc;

import java.util.List;

import org.hibernate.engine.spi.SessionImplementor;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Asks Hibernate whether it has connected, which it may put off until the first
 * statement. The JVM loads this class only if Hibernate is present.
 */
public final class HibernateConnections {

	private HibernateConnections() {
	}

	/** Return whether the thread has JPA transactions, and each one has a connection. */
	public static boolean areTaken() {
		List<EntityManagerHolder> transactions = TransactionSynchronizationManager.getResourceMap()
			.values()
			.stream()
			.filter(EntityManagerHolder.class::isInstance)
			.map(EntityManagerHolder.class::cast)
			.filter(EntityManagerHolder::isSynchronizedWithTransaction)
			.toList();
		return !transactions.isEmpty() && transactions.stream().allMatch(HibernateConnections::isTaken);
	}

	private static boolean isTaken(EntityManagerHolder holder) {
		try {
			return holder.getEntityManager().getDelegate() instanceof SessionImplementor session
					&& session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected();
		}
		catch (IllegalStateException ex) {
			return false; // the holder has only a stateless session
		}
	}

}
