package org.lockspring.flyway;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;

import org.flywaydb.core.api.migration.BaseJavaMigration;
import org.flywaydb.core.api.migration.Context;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.internal.TableLookup;

/**
 * Creates the library's tables with Flyway. Extend it in the package of your migrations,
 * with your next version in the name:
 *
 * <pre class="code">
 * public class V7__Lock_tables extends LockTablesMigration {}
 * </pre>
 *
 * A table that exists stays as it is, with its rows. The migration has no checksum, so an
 * upgrade of the library does not invalidate it.
 *
 * @since 0.1.0
 */
public abstract class LockTablesMigration extends BaseJavaMigration {

	private final LockTables tables;

	/** Create a migration for the default names and the built-in dialects. */
	protected LockTablesMigration() {
		this(LockTables.DEFAULT);
	}

	/**
	 * Create a migration for other names or dialects.
	 * @param tables the same names as in {@code lock.tables.*}. Their schema must exist
	 */
	protected LockTablesMigration(LockTables tables) {
		this.tables = tables;
	}

	/**
	 * Create the tables that are missing.
	 * @param context has the connection, which stays open
	 * @throws org.lockspring.InvalidLockDefinitionException if no dialect supports the
	 * database
	 * @throws SQLException if the database refuses a statement
	 */
	@Override
	public void migrate(Context context) throws SQLException {
		Connection connection = context.getConnection();
		DatabaseMetaData server = connection.getMetaData();
		SqlDatabase database = this.tables.in(server.getDatabaseProductName(), server.getDatabaseProductVersion());
		create(connection, database, "lock_entry", "lock");
		create(connection, database, "lock_fence", "fence");
		create(connection, database, "lock_run", "run");
	}

	private void create(Connection connection, SqlDatabase database, String table, String script) throws SQLException {
		if (!TableLookup.exists(connection, this.tables.rename(table))) {
			try (Statement statement = connection.createStatement()) {
				statement.execute(database.createStatement(script));
			}
		}
	}

}
