package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.transaction.internal.WriteProbe;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionStatus;

/** Probes JDBC and JPA transactions. In doubt, a transaction has written. */
public record JdbcWriteProbe(Supplier<LockTables> tables) implements WriteProbe {

	private static final Log logger = LogFactory.getLog(JdbcWriteProbe.class);

	@Override
	public Optional<Object> resource(TransactionStatus transaction) {
		return jdbc(transaction).map(JdbcTransactionObjectSupport::getConnectionHolder);
	}

	@Override
	public boolean isObserved(Object resource) {
		return resource instanceof ConnectionHolder;
	}

	private static Optional<JdbcTransactionObjectSupport> jdbc(TransactionStatus transaction) {
		return (transaction instanceof DefaultTransactionStatus status
				&& status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc && jdbc.hasConnectionHolder())
						? Optional.of(jdbc) : Optional.empty();
	}

	@Override
	public BooleanSupplier watch(TransactionStatus status) {
		JdbcTransactionObjectSupport jdbc = jdbc(status).orElse(null);
		if (jdbc == null) {
			return () -> true;
		}
		ConnectionHolder holder = jdbc.getConnectionHolder();
		Optional<DataSource> dataSource = ReplicaReads.dataSourceOf(holder);
		boolean plain = jdbc.getClass().getPackage().equals(ConnectionHolder.class.getPackage());
		// A first query could connect before the application has chosen its tenant
		boolean connected = plain && dataSource.flatMap(ReplicaReads::lazyProxyOf).isEmpty();
		List<String> before = (connected || dataSource.filter(Routing::isPossible).isEmpty())
				? query(holder, SqlText.WRITE_COUNTERS) : List.of();
		return () -> {
			if (!plain && !status.isRollbackOnly()) {
				status.flush();
			}
			boolean written = before.isEmpty() ? query(holder, SqlText.HAS_NOT_WRITTEN).isEmpty()
					: !before.equals(query(holder, SqlText.WRITE_COUNTERS));
			return written && !isLost(holder);
		};
	}

	/** An outage says nothing about the application, and nothing commits after it. */
	private static boolean isLost(ConnectionHolder holder) {
		try {
			return holder.getConnection().isClosed();
		}
		catch (SQLException | RuntimeException ex) {
			return LostTransactions.isDisconnection(ex);
		}
	}

	/** Return the last column of each row; nothing if the query is missing or fails. */
	private List<String> query(ConnectionHolder holder, SqlText text) {
		try {
			Connection connection = holder.getConnection();
			DatabaseMetaData database = connection.getMetaData();
			SqlDialect dialect = this.tables.get()
				.in(database.getDatabaseProductName(), database.getDatabaseProductVersion())
				.dialect();
			String sql = dialect.text(text);
			return sql.isEmpty() ? List.of() : query(connection, sql, dialect.has(SqlTrait.ABORTS_ON_ERROR));
		}
		catch (SQLException | RuntimeException | LinkageError ex) {
			logger.debug("It is not known whether a transaction has written", ex);
			return List.of();
		}
	}

	private static List<String> query(Connection connection, String sql, boolean abortsOnError) throws SQLException {
		Savepoint before = abortsOnError ? connection.setSavepoint() : null;
		try (Statement statement = connection.createStatement(); ResultSet rows = statement.executeQuery(sql)) {
			List<String> values = new ArrayList<>();
			while (rows.next()) {
				values.add(rows.getString(rows.getMetaData().getColumnCount()));
			}
			return values;
		}
		catch (SQLException ex) {
			LostTransactions.failed(connection, ex);
			if (before != null) {
				connection.rollback(before);
			}
			throw ex;
		}
	}

}
