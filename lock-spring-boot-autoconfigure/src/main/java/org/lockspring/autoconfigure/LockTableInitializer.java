package org.lockspring.autoconfigure;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.jdbc.EmbeddedDatabaseConnection;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.jdbc.init.PlatformPlaceholderDatabaseDriverResolver;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.datasource.init.ScriptStatementFailedException;
import org.springframework.jdbc.datasource.init.UncategorizedScriptException;
import org.springframework.util.StringUtils;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Creates a table of the locks. Unlike Spring Boot's own initializers, it connects only
 * to a database in which it may create the table: an application that never needs the
 * table must start without that database.
 */
class LockTableInitializer extends DataSourceScriptDatabaseInitializer implements AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(LockTableInitializer.class);

	private final LockTables tables;

	/**
	 * The table, as {@link TableScript} names it; {@code null} for a script of the user.
	 */
	private final @Nullable String table;

	LockTableInitializer(DataSource dataSource, TableScript properties) {
		this(dataSource, properties, TableSetup.defaults());
	}

	LockTableInitializer(DataSource dataSource, TableScript properties, TableSetup setup) {
		super(dataSource, settings(dataSource, properties, setup));
		this.tables = setup.tables();
		this.table = table(properties);
	}

	private static @Nullable String table(TableScript properties) {
		return Stream.of("lock", "fence", "run")
			.filter((table) -> TableScript.location(table).equals(properties.getSchema()))
			.findFirst()
			.orElse(null);
	}

	private static DatabaseInitializationSettings settings(DataSource dataSource, TableScript properties,
			TableSetup setup) {
		DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
		settings.setMode(setup.mode(properties));
		settings.setContinueOnError(properties.isContinueOnError());
		boolean creates = switch (settings.getMode()) {
			case ALWAYS -> true;
			case EMBEDDED -> isEmbedded(dataSource);
			case NEVER -> false;
		};
		if (creates) {
			settings.setSchemaLocations(locations(dataSource, properties, setup.tables()));
		}
		return settings;
	}

	private static List<String> locations(DataSource dataSource, TableScript properties, LockTables tables) {
		PlatformPlaceholderDatabaseDriverResolver resolver = new PlatformPlaceholderDatabaseDriverResolver();
		String platform = properties.getPlatform();
		if (StringUtils.hasText(platform)) {
			return resolver.resolveAll(platform, properties.getSchema());
		}
		String table = table(properties);
		if (table == null) {
			try {
				return resolver.resolveAll(dataSource, properties.getSchema());
			}
			catch (IllegalStateException ex) {
				throw explained(ex);
			}
		}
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

	/** With a platform or a script of the user, the first connection is opened here. */
	@Override
	public boolean initializeDatabase() {
		try {
			return super.initializeDatabase();
		}
		catch (UncategorizedScriptException ex) {
			throw explained(ex);
		}
	}

	private static RuntimeException explained(RuntimeException failure) {
		for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
			if (cause instanceof CannotGetJdbcConnectionException && cause.getCause() instanceof SQLException reason) {
				return unreachable(reason);
			}
		}
		return failure;
	}

	private static IllegalStateException unreachable(SQLException ex) {
		return new IllegalStateException("The tables of the locks cannot be created: " + ex.getMessage()
				+ " (To start without the database, as in a training run, set lock.tables.initialize=never, and remove "
				+ "any 'initialize-schema' of the locks, which overrides it.)", ex);
	}

	/**
	 * Run the library's script with the configured names. If it fails, the table may
	 * still exist, so the reason is kept for whoever misses it.
	 */
	@Override
	protected void runScripts(Scripts scripts) {
		if (this.table == null) {
			super.runScripts(scripts);
			return;
		}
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
			if (!scripts.isContinueOnError()) {
				throw ex;
			}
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
