package org.lockspring.sql;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * Tells an application how its own migration tool creates the tables.
 *
 * @param schema empty for that of the connection
 * @param classLoader that of the application
 */
record MigrationTools(String schema, String prefix, @Nullable ClassLoader classLoader) {

	private static final String CHANGELOG = "org/lockspring/jdbc/changelog.xml";

	/** Return whole sentences; empty if the application has no such tool. */
	String advice() {
		return (has("liquibase.Liquibase") ? liquibase() : "") + (has("org.flywaydb.core.Flyway") ? flyway() : "");
	}

	private boolean has(String type) {
		return ClassUtils.isPresent(type, this.classLoader);
	}

	private String liquibase() {
		return "With Liquibase, add <include file=\"%s\"/> to the changelog, or in YAML '- include: { file: %1$s }'%s. "
			.formatted(CHANGELOG, parameter("schema", this.schema, "") + parameter("prefix", this.prefix, "lock_"));
	}

	private static String parameter(String name, String value, String standard) {
		return value.equals(standard) ? ""
				: ", and set spring.liquibase.parameters.lock.tables.%s=%s".formatted(name, value);
	}

	private String flyway() {
		String constructor = (this.schema.isEmpty() && this.prefix.equals("lock_")) ? ""
				: " public V7__Lock_tables() { super(new LockTables(\"%s\", \"%s\", List.of())); } "
					.formatted(this.schema, this.prefix);
		return ("With Flyway, add 'public class V7__Lock_tables extends org.lockspring.flyway.LockTablesMigration {%s}' "
				+ "to the package db.migration, with your next version in place of 7. ")
			.formatted(constructor);
	}

}
