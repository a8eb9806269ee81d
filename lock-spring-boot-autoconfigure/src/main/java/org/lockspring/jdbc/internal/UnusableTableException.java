package org.lockspring.jdbc.internal;

import java.sql.SQLException;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlError;

import org.springframework.jdbc.BadSqlGrammarException;

/** A table of the library is missing, forbidden, or has other columns. */
public final class UnusableTableException extends BadSqlGrammarException {

	private final SqlError error;

	private final String location;

	UnusableTableException(String task, @Nullable String sql, SQLException cause, SqlError error, String location) {
		super(task, String.valueOf(sql), cause);
		this.error = error;
		this.location = location;
	}

	/**
	 * Return whether Druid's wall has refused a statement, which has no SQL state then.
	 */
	public static boolean isFiltered(@Nullable SQLException ex) {
		return ex != null && String.valueOf(ex.getMessage()).startsWith("sql injection violation");
	}

	public boolean isMissing() {
		return this.error == SqlError.MISSING_TABLE;
	}

	/** Return what is wrong, as the predicate of a sentence about the table. */
	public String problem() {
		return isMissing() ? "is missing" : "cannot be used: " + Objects.requireNonNull(getCause()).getMessage();
	}

	/** Return what the operator can do about it. */
	public String remedy(TableKind table, SqlDatabase database) {
		if (isFiltered(getSQLException())) {
			return "Druid's wall filter refuses this statement of the library. Below spring.datasource.druid.filter.wall.config, "
					+ "set strict-syntax-check=false, and on PostgreSQL also function-check=false. "
					+ "That relaxes the filter for your own statements too";
		}
		return (this.location.isEmpty() ? "" : "The database is " + this.location + ". ") + switch (this.error) {
			// PostgreSQL and Oracle hide a table from a user without rights
			case MISSING_TABLE -> "If the table exists, check that the database's user may use it and its schema. "
					+ table.creationRemedy(database);
			case DENIED -> "Grant SELECT, INSERT, UPDATE and DELETE on the table %s to the database's user"
				.formatted(table.name(database.tables()));
			default -> "Compare the table with: " + table.create(database);
		};
	}

}
