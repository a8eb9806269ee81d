package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlText;

/**
 * Asks servers whether they are replicas, to which a driver or a proxy can route unseen.
 */
final class ReplicaServers {

	/** How long a server counts as a primary, because a failover swaps the roles. */
	private static final long VALIDITY = Duration.ofMinutes(1).toNanos();

	private final Supplier<LockTables> tables;

	/** When each route last led to a primary. */
	private final Map<Route, Long> primaries = new ConcurrentHashMap<>();

	ReplicaServers(Supplier<LockTables> tables) {
		this.tables = tables;
	}

	boolean isReplica(Connection connection, boolean readOnly) throws SQLException {
		// A wrapper would take these calls for the application's
		Connection target = ConnectionWrapper.beneath(connection);
		DatabaseMetaData database = target.getMetaData();
		Route route = new Route(String.valueOf(database.getURL()), readOnly);
		Long asked = this.primaries.get(route);
		if (asked != null && System.nanoTime() - asked < VALIDITY) {
			return false;
		}
		String query = this.tables.get()
			.in(database.getDatabaseProductName(), database.getDatabaseProductVersion())
			.dialect()
			.text(SqlText.IS_REPLICA);
		if (!query.isEmpty()) {
			try (Statement statement = target.createStatement(); ResultSet result = statement.executeQuery(query)) {
				if (result.next()) {
					return true;
				}
			}
			catch (SQLException ex) {
				LostTransactions.failed(connection, ex);
				throw ex;
			}
		}
		this.primaries.put(route, System.nanoTime());
		return false;
	}

	/** Behind one URL, a driver or a proxy can send read-only transactions elsewhere. */
	private record Route(String url, boolean readOnly) {
	}

}
