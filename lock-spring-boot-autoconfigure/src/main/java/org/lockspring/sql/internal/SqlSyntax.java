package org.lockspring.sql.internal;

import java.util.List;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

/** The rules by which a server reads SQL, and treats its transactions. */
public enum SqlSyntax {

	/** MySQL and MariaDB, whose {@code sql_mode} can turn escapes off. */
	MYSQL("'\"", "'", ""),

	/** Without {@code standard_conforming_strings}, all strings have escapes. */
	POSTGRESQL("", "'"),

	OTHER("", "'");

	@SuppressWarnings("ImmutableEnumChecker") // List.of
	private final List<String> escapes;

	SqlSyntax(String... escapes) {
		this.escapes = List.of(escapes);
	}

	/** Return the syntax of a product, by the name that its driver reports. */
	public static SqlSyntax of(@Nullable String product) {
		String name = String.valueOf(product).toLowerCase(Locale.ROOT);
		return (name.contains("mysql") || name.contains("mariadb")) ? MYSQL
				: name.contains("postgres") ? POSTGRESQL : OTHER;
	}

	/**
	 * Return the quotes inside which a backslash escapes, for each setting that a session
	 * can have. The default comes first.
	 */
	List<String> escapes() {
		return this.escapes;
	}

}
