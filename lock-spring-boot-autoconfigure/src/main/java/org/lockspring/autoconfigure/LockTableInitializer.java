package org.lockspring.autoconfigure;

import java.util.List;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockUnavailableException;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.jdbc.EmbeddedDatabaseConnection;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;
import org.springframework.boot.jdbc.init.PlatformPlaceholderDatabaseDriverResolver;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.util.StringUtils;

/**
 * Creates a table of the locks. Unlike Spring Boot's own initializers, it connects only
 * to a database in which it may create the table: an application that never needs the
 * table must start without that database.
 */
class LockTableInitializer extends DataSourceScriptDatabaseInitializer implements AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LockTableInitializer.class);

	LockTableInitializer(DataSource dataSource, DatabaseInitializationProperties properties) {
		super(dataSource, settings(dataSource, properties));
	}

	/**
	 * Return the default location of a script: {@code lock}, {@code fence} or
	 * {@code run}.
	 */
	static String script(String table) {
		return "optional:classpath:org/lockspring/jdbc/schema-" + table + "-@@platform@@.sql";
	}

	private static DatabaseInitializationSettings settings(DataSource dataSource,
			DatabaseInitializationProperties properties) {
		DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
		settings.setMode(properties.getInitializeSchema());
		settings.setContinueOnError(properties.isContinueOnError());
		boolean creates = switch (properties.getInitializeSchema()) {
			case ALWAYS -> true;
			case EMBEDDED -> isEmbedded(dataSource);
			case NEVER -> false;
		};
		if (creates) {
			PlatformPlaceholderDatabaseDriverResolver resolver = new PlatformPlaceholderDatabaseDriverResolver();
			String platform = properties.getPlatform();
			settings.setSchemaLocations(
					StringUtils.hasText(platform) ? resolver.resolveAll(platform, properties.getSchema())
							: resolver.resolveAll(dataSource, properties.getSchema()));
		}
		return settings;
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

	/**
	 * Check at startup that annotated methods can use a table. A database that does not
	 * respond does not stop the application.
	 * @param table the name of the table
	 * @param methods the methods that need the table
	 * @param check throws an exception if the table cannot be used
	 * @param remedy how to name the right database, if the table is in another one
	 */
	static void requireTable(String table, List<String> methods, Runnable check, String remedy) {
		try {
			check.run();
		}
		catch (InvalidLockDefinitionException ex) {
			throw ex;
		}
		catch (RuntimeException ex) {
			if (ex instanceof LockUnavailableException unavailable && !unavailable.isRetryable()) {
				throw new InvalidLockDefinitionException(methods.toString(),
						"the locks of these methods need the table " + table + ", which is missing or cannot be used",
						"%s\n\nIf the table is in another database, %s".formatted(ex.getMessage(), remedy), ex);
			}
			logger.debug("The database of the table " + table + " does not respond", ex);
		}
	}

}
