package org.lockspring.internal.base.jdbc;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Locale;

/** Looks for a table without a statement on it, whose error could end a transaction. */
public final class TableLookup {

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
	 * Return whether a name may stand for different rows in different sessions: if
	 * several schemas have such a table, or its primary key has room for a tenant, as
	 * row-level security needs it.
	 * @param keyColumns the size of the primary key without a tenant
	 */
	public static boolean isAmbiguous(Connection connection, String table, int keyColumns) throws SQLException {
		DatabaseMetaData database = connection.getMetaData();
		String stored = stored(database, table);
		int dot = stored.indexOf('.');
		String schema = (dot < 0) ? null : stored.substring(0, dot);
		String catalog = database.supportsSchemasInDataManipulation() ? null : schema;
		String name = stored.substring(dot + 1);
		int tables = 0;
		try (ResultSet found = database.getTables(catalog, schema, name, null)) {
			while (tables < 2 && found.next()) {
				if (name.equalsIgnoreCase(found.getString("TABLE_NAME"))) {
					tables++;
					catalog = found.getString("TABLE_CAT");
					schema = found.getString("TABLE_SCHEM");
				}
			}
		}
		if (tables != 1) {
			return true;
		}
		int columns = 0;
		try (ResultSet key = database.getPrimaryKeys(catalog, schema, name)) {
			while (key.next()) {
				columns++;
			}
		}
		return columns != keyColumns;
	}

	private static String stored(DatabaseMetaData database, String table) throws SQLException {
		return database.storesUpperCaseIdentifiers() ? table.toUpperCase(Locale.ROOT)
				: database.storesLowerCaseIdentifiers() ? table.toLowerCase(Locale.ROOT) : table;
	}

}
