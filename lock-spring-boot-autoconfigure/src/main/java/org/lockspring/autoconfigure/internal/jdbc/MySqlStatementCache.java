package org.lockspring.autoconfigure.internal.jdbc;

import java.util.Map;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariConfig;

/**
 * Lets MySQL's driver remember how it has parsed the statements of a copied pool. Parsing
 * them again would take a third of the client's processor time for a lock.
 */
final class MySqlStatementCache {

	/** The default limit of 256 characters is too short for the statements. */
	private static final Map<String, String> CACHE = Map.of("cachePrepStmts", "true", "prepStmtCacheSqlLimit", "2048");

	private MySqlStatementCache() {
	}

	/**
	 * Turn the cache on, unless the application has decided how to prepare statements.
	 */
	static void enable(HikariConfig pool) {
		DriverProperties driver = new DriverProperties(pool);
		// A cached statement of the server would stay on its session
		if (String.valueOf(pool.getJdbcUrl()).startsWith("jdbc:mysql:") && driver.areUsed()
				&& Stream.concat(CACHE.keySet().stream(), Stream.of("useServerPrepStmts"))
					.allMatch((name) -> driver.get(name) == null)) {
			driver.add(CACHE);
		}
	}

}
