package org.lockspring.jdbc.internal;

import java.util.List;

import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;

/** The tables of the library. */
public enum TableKind {

	ENTRY("lock_entry", "lock"),

	FENCE("lock_fence", "fence"),

	RUN("lock_run", "run");

	private final String defaultName;

	private final String script;

	TableKind(String defaultName, String script) {
		this.defaultName = defaultName;
		this.script = script;
	}

	public String name(LockTables tables) {
		return tables.rename(this.defaultName);
	}

	String create(SqlDatabase database) {
		return database.createStatement(this.script);
	}

	/** Return one fix for all of the missing tables. */
	public static String creationRemedy(List<TableKind> missing, SqlDatabase database) {
		return database.creationRemedy(missing.stream().map((table) -> table.script).toList());
	}

}
