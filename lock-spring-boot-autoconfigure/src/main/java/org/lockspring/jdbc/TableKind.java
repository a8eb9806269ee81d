package org.lockspring.jdbc;

import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;

/** The tables of the library. */
enum TableKind {

	ENTRY("lock_entry", "lock", "lock.jdbc.initialize-schema"),

	FENCE("lock_fence", "fence", "lock.fencing.jdbc.initialize-schema"),

	RUN("lock_run", "run", "lock.once.initialize-schema");

	private final String defaultName;

	private final String script;

	private final String property;

	TableKind(String defaultName, String script, String property) {
		this.defaultName = defaultName;
		this.script = script;
		this.property = property;
	}

	String name(LockTables tables) {
		return tables.rename(this.defaultName);
	}

	String create(SqlDatabase database) {
		return database.createStatement(this.script);
	}

	String creationRemedy(SqlDatabase database) {
		return database.creationRemedy(this.script, this.property);
	}

	/** Return the property that creates the table, whatever other properties say. */
	String property() {
		return this.property;
	}

}
