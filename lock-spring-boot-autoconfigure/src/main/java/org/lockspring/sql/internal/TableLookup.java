package org.lockspring.sql.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

/** Looks for a table without a statement on it, whose error could end a transaction. */
public final class TableLookup {

	/**
	 * The driver lists all tables. An aspect may switch to any role of the user. The
	 * array keeps the server from computing those roles again for each table.
	 */
	private static final String POSTGRESQL = """
			SELECT n.nspname FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
			WHERE c.relname = ? AND (pg_table_is_visible(c.oid) OR EXISTS (
				SELECT r.id FROM unnest(ARRAY(
					SELECT oid FROM pg_catalog.pg_roles WHERE pg_has_role(session_user, oid, 'MEMBER'))) AS r (id)
				WHERE has_schema_privilege(r.id, n.oid, 'USAGE') AND has_any_column_privilege(r.id, c.oid, 'INSERT')))
			LIMIT 2""";

	/** The driver may list only the tables of the current database. */
	private static final String MYSQL = "SELECT table_schema FROM information_schema.tables WHERE table_name = ?";

	private TableLookup() {
	}

	/**
	 * Return whether a table exists.
	 * @param table a name without quotes, with or without a schema
	 */
	public static boolean exists(Connection connection, String table) throws SQLException {
		DatabaseMetaData database = connection.getMetaData();
		String stored = stored(database, table);
		int dot = stored.indexOf('.');
		String catalog = connection.getCatalog();
		String schema = (dot < 0) ? connection.getSchema() : stored.substring(0, dot);
		// The drivers of MySQL and MariaDB call a schema a catalog
		if (dot >= 0 && !database.supportsSchemasInDataManipulation()) {
			catalog = schema;
		}
		// The name is a pattern, in which an underscore matches any character
		String name = stored.substring(dot + 1);
		try (ResultSet found = database.getTables(catalog, schema, name, null)) {
			while (found.next()) {
				if (name.equalsIgnoreCase(found.getString("TABLE_NAME"))) {
					return true;
				}
			}
			return false;
		}
	}

	/**
	 * Return whether a name may stand for different rows in different sessions: if the
	 * user can use such a table in several schemas, or its primary key has room for a
	 * tenant, as row-level security needs it.
	 * @param keyColumns the size of the primary key without a tenant
	 */
	public static boolean isAmbiguous(Connection connection, String table, int keyColumns) throws SQLException {
		DatabaseMetaData database = connection.getMetaData();
		String stored = stored(database, table);
		int dot = stored.indexOf('.');
		String name = stored.substring(dot + 1);
		List<@Nullable String> schemas = (dot < 0) ? schemasWith(connection, name) : List.of(stored.substring(0, dot));
		if (schemas.size() != 1) {
			return true;
		}
		String schema = schemas.get(0);
		String catalog = database.supportsSchemasInDataManipulation() ? null : schema;
		int columns = 0;
		try (ResultSet key = database.getPrimaryKeys(catalog, schema, name)) {
			while (key.next()) {
				columns++;
			}
		}
		return columns != keyColumns;
	}

	/**
	 * Return the schemas in which the user may be able to use a table, or two of them.
	 */
	private static List<@Nullable String> schemasWith(Connection connection, String name) throws SQLException {
		List<@Nullable String> schemas = new ArrayList<>();
		String product = connection.getMetaData().getDatabaseProductName();
		if (product.matches("PostgreSQL|MySQL|MariaDB")) {
			try (PreparedStatement query = connection
				.prepareStatement(product.equals("PostgreSQL") ? POSTGRESQL : MYSQL)) {
				query.setString(1, name);
				try (ResultSet found = query.executeQuery()) {
					while (found.next()) {
						schemas.add(found.getString(1));
					}
				}
			}
		}
		// ShardingSphere answers the query itself, without rows
		if (!schemas.isEmpty()) {
			return schemas;
		}
		try (ResultSet found = connection.getMetaData().getTables(null, null, name, null)) {
			while (found.next()) {
				if (name.equalsIgnoreCase(found.getString("TABLE_NAME"))) {
					String schema = found.getString("TABLE_SCHEM");
					schemas.add((schema != null) ? schema : found.getString("TABLE_CAT"));
				}
			}
		}
		return schemas;
	}

	private static String stored(DatabaseMetaData database, String table) throws SQLException {
		return database.storesUpperCaseIdentifiers() ? table.toUpperCase(Locale.ROOT)
				: database.storesLowerCaseIdentifiers() ? table.toLowerCase(Locale.ROOT) : table;
	}

}
