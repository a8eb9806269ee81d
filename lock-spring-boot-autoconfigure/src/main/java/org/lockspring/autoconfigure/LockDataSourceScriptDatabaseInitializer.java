package org.lockspring.autoconfigure;

import javax.sql.DataSource;

/**
 * Creates the table {@code lock_entry}. A bean of this type replaces the auto-configured
 * one.
 *
 * @since 0.1.0
 */
public class LockDataSourceScriptDatabaseInitializer extends LockTableInitializer {

	/**
	 * Create an initializer.
	 * @param dataSource the database
	 * @param properties whether to create the table, and with which script
	 * @deprecated in favor of the properties {@code lock.jdbc.*}
	 */
	@Deprecated(since = "0.1.0")
	public LockDataSourceScriptDatabaseInitializer(DataSource dataSource, LockJdbcProperties properties) {
		super(dataSource, DeprecatedTableScript.of(properties));
	}

	LockDataSourceScriptDatabaseInitializer(DataSource dataSource, TableScript properties, TableSetup setup) {
		super(dataSource, properties, setup);
	}

}
