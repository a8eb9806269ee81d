package org.lockspring.jdbc.internal.transaction;

import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.internal.RecentNames;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.RowBlockedException;
import org.lockspring.jdbc.internal.lock.LockTable;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.TableCleanup;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;

/**
 * Knows which rows of {@code lock_entry} exist in one database. If it
 * {@linkplain SqlTrait#LOCKS_GAPS locks gaps}, a transaction must lock only committed
 * rows, or it blocks the locks of other keys. They are therefore created beforehand.
 */
final class KnownRows {

	private static final Log logger = LogFactory.getLog(KnownRows.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private static final String FIND = "SELECT token FROM lock_entry WHERE name = :name";

	// Another caller may create and lock the row meanwhile, so this must not wait
	private static final String CREATE = "INSERT INTO lock_entry (name, owner, token, expires_at) "
			+ "VALUES ({name}, :empty, 0, {now})";

	private final RecentNames recent = new RecentNames();

	private final TableCleanup oldRows;

	private final AutoCommitDataSource shared;

	/**
	 * For callers that have a connection; {@code null} if they could exhaust the pool.
	 */
	private final @Nullable AutoCommitDataSource second;

	/**
	 * Create an instance.
	 * @param dataSource the application's data source
	 * @param own a pool of the library for the same database, or the same data source
	 */
	@SuppressWarnings("ReferenceEquality") // a pool of our own is another object
	KnownRows(DataSource dataSource, DataSource own, LockTables tables) {
		this.oldRows = LockTable.cleanup(tables);
		this.shared = new AutoCommitDataSource(dataSource, TIMEOUT, tables);
		this.second = (own != dataSource || own instanceof AbstractDriverBasedDataSource)
				? new AutoCommitDataSource(own, TIMEOUT, tables) : null;
	}

	boolean contains(String name) {
		return this.recent.contains(name);
	}

	void add(String name) {
		this.recent.add(name);
	}

	/** Note that this process cleans the namespace of a lock. */
	void use(String name) {
		this.oldRows.use(name);
	}

	/**
	 * Create the rows that do not exist, as far as that is possible. The transaction
	 * inserts any others itself.
	 * @param connected whether the calling thread may have a connection
	 */
	void create(Collection<String> names, boolean connected) {
		AutoCommitDataSource database = connected ? this.second : this.shared;
		if (database == null || names.stream().allMatch(this::contains)) {
			return;
		}
		try {
			database.callUnlessBlocked((session) -> {
				names.stream().filter((name) -> !contains(name)).forEach((name) -> create(session, name));
				return true;
			});
		}
		catch (DataAccessException ex) {
			logger.debug("The rows of locks cannot be created before their transaction", ex);
		}
	}

	private void create(JdbcSession session, String name) {
		Map<String, Object> row = Map.of("name", new SqlKey(name));
		if (session.query(FIND, row).isEmpty()) {
			try {
				session.insertUnlessPresent(session.dialect().limitWait(CREATE, true), row);
			}
			catch (RowBlockedException ex) {
				// Another caller is creating the row, or has locked it. Locking it says
				// which
				logger.trace("Another caller is creating the row of a lock, or has locked it", ex);
			}
		}
		add(name);
	}

	/**
	 * Return the tokens of the last holders that have committed, or zero. The thread must
	 * have no connection.
	 */
	Map<String, Long> tokens(Collection<String> names) {
		return this.shared.call((session) -> names.stream()
			.collect(Collectors.toMap(Function.identity(),
					(name) -> session.query(FIND, Map.of("name", new SqlKey(name)))
						.stream()
						.mapToLong((row) -> row.number(0))
						.sum())));
	}

	void deleteOld(Duration retention) {
		LockTable.deleteOld(this.shared, this.oldRows, retention);
	}

}
