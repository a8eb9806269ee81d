package org.lockspring.sql;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.internal.Memo;
import org.lockspring.internal.report.Reporter;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Where the library's tables are, and which dialects it knows. All instances of an
 * application must use the same names: with other tables, they do not exclude each other.
 *
 * @since 0.1.0
 */
public final class LockTables implements BeanFactoryAware, AopInfrastructureBean {

	/** The tables {@code lock_entry}, {@code lock_fence} and {@code lock_run}. */
	public static final LockTables DEFAULT = new LockTables(null, "lock_", List.of());

	private static final Pattern TABLE = Pattern.compile("\\block_(entry|fence|run)\\b");

	private final String qualifier;

	private final List<SqlDialect> dialects;

	private final Map<List<String>, SqlDatabase> databases = new ConcurrentHashMap<>();

	private final Map<String, String> creationFailures = new ConcurrentHashMap<>();

	private final Set<String> created = ConcurrentHashMap.newKeySet();

	private final Reporter reporter = new Reporter();

	private volatile MigrationTools tools;

	/**
	 * Create the names.
	 * @param schema the schema; {@code null} or empty for that of the connection
	 * @param prefix precedes {@code entry}, {@code fence} and {@code run}
	 * @param dialects take precedence over the built-in ones
	 * @throws InvalidLockDefinitionException if a name is not an identifier that needs no
	 * quotes
	 */
	public LockTables(@Nullable String schema, String prefix, List<? extends SqlDialect> dialects) {
		// PostgreSQL truncates a name after 63 characters
		this.qualifier = ((schema == null || schema.isEmpty()) ? "" : identifier("schema", schema, 63, "locks") + ".")
				+ identifier("prefix", prefix, 58, "app_lock_");
		this.dialects = List.copyOf(dialects);
		this.tools = new MigrationTools(Objects.toString(schema, ""), prefix, null);
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.reporter.join(beanFactory);
		if (beanFactory instanceof ConfigurableListableBeanFactory application) {
			this.tools = new MigrationTools(this.tools.schema(), this.tools.prefix(), application);
		}
	}

	MigrationTools tools() {
		return this.tools;
	}

	Reporter reporter() {
		return this.reporter;
	}

	private static String identifier(String property, String value, int length, String example) {
		if (value.length() > length || !value.matches("[A-Za-z_]\\w*")) {
			throw new InvalidLockDefinitionException("lock.tables." + property,
					LockRequest.describe(value) + " is not an SQL identifier of up to " + length + " characters",
					"Use only letters, digits and underscores, and do not begin with a digit, for example " + example);
		}
		return value;
	}

	/**
	 * Replace the default names of the tables.
	 * @param sql a script, a statement or a name, without any text from users
	 * @return the text with the configured names
	 */
	public String rename(String sql) {
		return TABLE.matcher(sql).replaceAll(this.qualifier + "$1");
	}

	/**
	 * Note why a table was not created, for the message that reports it as missing.
	 * @param table {@code lock}, {@code fence} or {@code run}
	 * @param reason the message of the database
	 */
	public void creationFailed(String table, String reason) {
		this.creationFailures.put(table, reason);
	}

	/**
	 * Note that the script of a table has run, so that no message advises running it.
	 * @param table {@code lock}, {@code fence} or {@code run}
	 */
	public void created(String table) {
		this.created.add(table);
	}

	boolean isCreated(String table) {
		return this.created.contains(table);
	}

	@Nullable String creationFailure(String table) {
		return this.creationFailures.get(table);
	}

	/**
	 * Return the tables in one kind of database.
	 * @param product the product name that the driver reports
	 * @param version the version that the driver reports
	 * @return the database
	 * @throws InvalidLockDefinitionException if no dialect supports it
	 */
	public SqlDatabase in(String product, String version) {
		return Memo.in(this.databases, List.of(product, version),
				(key) -> new SqlDatabase(dialect(product, version), version, this));
	}

	private SqlDialect dialect(String product, String version) {
		// MySQL's drivers report MariaDB only in the version
		Stream<SqlDialect> builtIn = Stream.of(new PostgreSqlDialect(), new MariaDbDialect(version),
				new MySqlDialect(version), new H2Dialect(version), new OracleDialect(), new SqlServerDialect());
		return Stream.concat(this.dialects.stream(), builtIn)
			.filter((dialect) -> dialect.supports(product))
			.findFirst()
			.orElseThrow(() -> new InvalidLockDefinitionException("The database '" + product + "'",
					"the library has dialects only for PostgreSQL, MySQL, MariaDB, H2, Oracle and SQL Server",
					"If no lock protects data in it, set lock.fencing.jdbc.enabled=false, and keep the locks in "
							+ "another backend. Otherwise, declare a SqlDialect bean, such as SqlDialect.standard(\""
							+ product + "\"), and test the locks with concurrent callers"));
	}

}
