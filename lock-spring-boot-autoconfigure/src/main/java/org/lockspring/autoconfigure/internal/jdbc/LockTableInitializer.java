package org.lockspring.autoconfigure.internal.jdbc;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.jdbc.EmbeddedDatabaseConnection;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.init.ScriptStatementFailedException;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Creates a table of the locks. Unlike Spring Boot's own initializers, it connects only
 * to a database in which it may create the table: an application that never needs the
 * table must start without that database.
 */
public final class LockTableInitializer extends DataSourceScriptDatabaseInitializer implements AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LockTableInitializer.class);

	private final LockTables tables;

	/** {@code lock}, {@code fence} or {@code run}. */
	private final String table;

	public LockTableInitializer(DataSource dataSource, String table, TableSetup setup) {
		super(dataSource, settings(dataSource, table, setup));
		this.tables = setup.tables();
		this.table = table;
	}

	private static DatabaseInitializationSettings settings(DataSource dataSource, String table, TableSetup setup) {
		DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
		// Releases a connection as Spring does, which keeps that of a
		// SingleConnectionDataSource open
		DataSource inspected = new TransactionAwareDataSourceProxy(dataSource);
		boolean creates = switch (setup.settings().initialize()) {
			case ALWAYS -> true;
			case EMBEDDED -> isEmbedded(inspected);
			case NEVER -> false;
		};
		// With EMBEDDED, Spring Boot would ask again, and close that connection
		settings.setMode(creates ? DatabaseInitializationMode.ALWAYS : DatabaseInitializationMode.NEVER);
		if (creates) {
			settings.setSchemaLocations(locations(inspected, table, setup.tables()));
		}
		return settings;
	}

	private static List<String> locations(DataSource dataSource, String table, LockTables tables) {
		try (Connection connection = dataSource.getConnection()) {
			DatabaseMetaData database = connection.getMetaData();
			return List.of(tables.in(database.getDatabaseProductName(), database.getDatabaseProductVersion())
				.dialect()
				.script(table));
		}
		catch (InvalidLockDefinitionException ex) {
			logger.debug("The database is not supported, which matters only if a lock needs it", ex);
			return List.of();
		}
		catch (SQLException ex) {
			throw unreachable(ex);
		}
	}

	private static InvalidLockDefinitionException unreachable(SQLException ex) {
		return new InvalidLockDefinitionException("lock.tables.initialize",
				"the tables of the locks cannot be created: " + ex.getMessage(),
				"Check spring.datasource.* and the server. To start without the database, as in a training run, set "
						+ "lock.tables.initialize=never",
				ex);
	}

	/**
	 * Run the library's script with the configured names. If it fails, the table may
	 * still exist, so the reason is kept for whoever misses it.
	 */
	@Override
	protected void runScripts(Scripts scripts) {
		List<Resource> renamed = new ArrayList<>();
		for (Resource script : scripts) {
			String sql = ThrowingSupplier.of(() -> script.getContentAsString(StandardCharsets.UTF_8)).get();
			renamed.add(new ByteArrayResource(this.tables.rename(sql).getBytes(StandardCharsets.UTF_8),
					script.getDescription()));
		}
		try {
			super.runScripts(new Scripts(renamed).separator(scripts.getSeparator()).encoding(StandardCharsets.UTF_8));
			this.tables.created(this.table);
		}
		catch (ScriptStatementFailedException ex) {
			logger.debug("A table of the locks was not created", ex);
			this.tables.creationFailed(this.table, String.valueOf(ex.getMostSpecificCause().getMessage()));
		}
	}

	private static boolean isEmbedded(DataSource dataSource) {
		ClassLoader classLoader = LockTableInitializer.class.getClassLoader();
		try {
			return EmbeddedDatabaseConnection.get(classLoader) != EmbeddedDatabaseConnection.NONE
					&& EmbeddedDatabaseConnection.isEmbedded(dataSource);
		}
		catch (RuntimeException ex) {
			// A routing data source without a tenant may throw any exception
			logger.debug("The data source has no database at startup, so no table is created", ex);
			return false;
		}
	}

}
