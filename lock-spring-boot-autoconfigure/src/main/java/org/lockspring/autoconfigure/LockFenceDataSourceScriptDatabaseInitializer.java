package org.lockspring.autoconfigure;

import javax.sql.DataSource;

/**
 * Creates the table {@code lock_fence}. A bean of this type replaces the auto-configured
 * one.
 *
 * @since 0.1.0
 */
public class LockFenceDataSourceScriptDatabaseInitializer extends LockTableInitializer {

	/**
	 * Create an initializer.
	 * @param dataSource the database
	 * @param properties whether to create the table, and with which script
	 * @deprecated in favor of the properties {@code lock.fencing.jdbc.*}
	 */
	@Deprecated(since = "0.1.0")
	public LockFenceDataSourceScriptDatabaseInitializer(DataSource dataSource, LockFencingJdbcProperties properties) {
		super(dataSource, DeprecatedTableScript.of(properties));
	}

	LockFenceDataSourceScriptDatabaseInitializer(DataSource dataSource, TableScript properties, TableSetup setup) {
		super(dataSource, properties, setup);
	}

}
