package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;

import org.lockspring.transaction.internal.IsolationProbe;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Probes JDBC and JPA transactions. It asks each data source once, and only on a
 * connection that a transaction already has.
 */
public final class JdbcIsolationProbe implements IsolationProbe {

	private final Map<Object, Boolean> defaults = Collections.synchronizedMap(new WeakHashMap<>());

	private final BooleanSupplier jpaIsConnected;

	/**
	 * Create a probe.
	 * @param jpaIsConnected whether the thread's JPA transaction is known to have taken
	 * its connection
	 */
	public JdbcIsolationProbe(BooleanSupplier jpaIsConnected) {
		this.jpaIsConnected = jpaIsConnected;
	}

	@Override
	public boolean mayKeepSnapshot(TransactionExecution transaction) {
		if (!(transaction instanceof DefaultTransactionStatus status)
				|| !(status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc)
				|| !jdbc.hasConnectionHolder()) {
			return true;
		}
		ConnectionHolder holder = jdbc.getConnectionHolder();
		return TransactionSynchronizationManager.getResourceMap()
			.entrySet()
			.stream()
			.filter((bound) -> holder.equals(bound.getValue()))
			.findFirst()
			.flatMap((bound) -> findDefault(bound.getKey(), holder))
			.orElse(true);
	}

	private Optional<Boolean> findDefault(Object dataSource, ConnectionHolder holder) {
		Boolean known = this.defaults.get(dataSource);
		if (known != null) {
			return Optional.of(known);
		}
		// Any other handle may take a connection from the pool when it is asked for one
		if (!(holder.getConnectionHandle() instanceof SimpleConnectionHandle) && !this.jpaIsConnected.getAsBoolean()) {
			return Optional.empty();
		}
		Optional<Boolean> found = keepsSnapshot(holder.getConnection());
		found.ifPresent((keeps) -> this.defaults.put(dataSource, keeps));
		return found;
	}

	/**
	 * Return whether the current transaction is above READ COMMITTED.
	 * @return empty if the database does not tell, as PostgreSQL after an error
	 */
	public static Optional<Boolean> keepsSnapshot(Connection connection) {
		Integer declared = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
		try {
			return Optional.of(((declared != null) ? declared
					: connection.getTransactionIsolation()) >= Connection.TRANSACTION_REPEATABLE_READ);
		}
		catch (SQLException ex) {
			LostTransactions.failed(connection, ex);
			return Optional.empty();
		}
	}

}
