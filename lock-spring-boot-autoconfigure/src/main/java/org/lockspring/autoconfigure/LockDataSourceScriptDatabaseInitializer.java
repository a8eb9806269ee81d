package org.lockspring.autoconfigure;

import javax.sql.DataSource;

import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;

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
		super(dataSource, properties);
	}

	LockDataSourceScriptDatabaseInitializer(DataSource dataSource, DatabaseInitializationProperties properties,
			TableSetup setup) {
		super(dataSource, properties, setup);
	}

}
