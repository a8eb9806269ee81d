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

	/** Return whether a name stands for different tables in different schemas. */
	public static boolean isAmbiguous(Connection connection, String table) throws SQLException {
		if (table.contains(".")) {
			return false;
		}
		DatabaseMetaData database = connection.getMetaData();
		try (ResultSet found = database.getTables(null, null, stored(database, table), null)) {
			int tables = 0;
			while (tables < 2 && found.next()) {
				tables += table.equalsIgnoreCase(found.getString("TABLE_NAME")) ? 1 : 0;
			}
			return tables > 1;
		}
	}

	private static String stored(DatabaseMetaData database, String table) throws SQLException {
		return database.storesUpperCaseIdentifiers() ? table.toUpperCase(Locale.ROOT)
				: database.storesLowerCaseIdentifiers() ? table.toLowerCase(Locale.ROOT) : table;
	}

}
