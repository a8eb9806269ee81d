package org.lockspring.jdbc.internal;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.internal.BuiltInDialects;

import org.springframework.jdbc.BadSqlGrammarException;

/** A table of the library is missing, forbidden, or has other columns. */
public final class UnusableTableException extends BadSqlGrammarException {

	private final SqlError error;

	private final transient SqlDatabase database;

	private final String location;

	UnusableTableException(String task, @Nullable String sql, SQLException cause, SqlError error, SqlDatabase database,
			String location) {
		super(task, String.valueOf(sql), cause);
		this.error = error;
		this.database = database;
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
		return isMissing() ? "is missing" + where()
				: "cannot be used" + where() + ": " + Objects.requireNonNull(getCause()).getMessage();
	}

	/** Return an empty text, or words that name the database and follow a predicate. */
	public String where() {
		return this.location.isEmpty() ? "" : " in " + this.location;
	}

	public SqlDatabase database() {
		return this.database;
	}

	/** Return what the operator can do about it. */
	public String remedy(TableKind table) {
		if (isFiltered(getSQLException())) {
			return ("Druid's wall filter refuses this statement of the library. Below "
					+ "spring.datasource.druid.filter.wall.config, set strict-syntax-check=false%s. That relaxes the "
					+ "filter for your own statements too")
				.formatted(BuiltInDialects.isPostgreSql(this.database.dialect()) ? " and function-check=false" : "");
		}
		return switch (this.error) {
			case MISSING_TABLE -> TableKind.creationRemedy(List.of(table), this.database);
			case DENIED -> "Grant SELECT, INSERT, UPDATE and DELETE on the table %s to the database's user"
				.formatted(table.name(this.database.tables()));
			default -> "Compare the table with: " + table.create(this.database);
		};
	}

}
