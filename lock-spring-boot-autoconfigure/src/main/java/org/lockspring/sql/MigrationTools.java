package org.lockspring.sql;

import java.util.Optional;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Tells an application how its own migration tool creates the tables.
 *
 * @param schema empty for that of the connection
 * @param application {@code null} if the tables belong to no application
 */
record MigrationTools(String schema, String prefix, @Nullable ConfigurableListableBeanFactory application) {

	private static final String CHANGELOG = "org/lockspring/jdbc/changelog.xml";

	/** Return a sentence, if the application runs such a tool. */
	Optional<String> advice() {
		if (hasBean("org.flywaydb.core.Flyway")) {
			return Optional.of(flyway());
		}
		return hasBean("liquibase.integration.spring.SpringLiquibase") ? Optional.of(liquibase()) : Optional.empty();
	}

	/** A tool that is merely on the class path creates nothing. */
	private boolean hasBean(String type) {
		if (this.application == null || !ClassUtils.isPresent(type, this.application.getBeanClassLoader())) {
			return false;
		}
		return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.application,
				ClassUtils.resolveClassName(type, this.application.getBeanClassLoader()), false, false).length > 0;
	}

	private String liquibase() {
		return "Add <include file=\"%s\"/> to Liquibase's changelog, or in YAML '- include: { file: %1$s }'%s."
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
		return ("Add 'public class V7__Lock_tables extends org.lockspring.flyway.LockTablesMigration {%s}' to "
				+ "Flyway's package db.migration, with your next version in place of 7.")
			.formatted(constructor);
	}

}
