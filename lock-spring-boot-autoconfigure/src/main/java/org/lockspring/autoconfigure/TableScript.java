package org.lockspring.autoconfigure;

import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.sql.init.DatabaseInitializationMode;

/** Properties of the script that creates one table. */
class TableScript implements AopInfrastructureBean {

	/**
	 * Location of the script that creates the table. Defaults to the library's script.
	 */
	private String schema;

	/**
	 * Value of the placeholder @@platform@@ in the script's location. Detected by
	 * default.
	 */
	private @Nullable String platform;

	/** Whether to create the table. Defaults to 'lock.tables.initialize'. */
	private @Nullable DatabaseInitializationMode initializeSchema;

	/** Whether to continue if the table's script fails. */
	private boolean continueOnError = true;

	TableScript(String schema) {
		this.schema = schema;
	}

	/**
	 * Return the default location of a script: {@code lock}, {@code fence} or
	 * {@code run}.
	 */
	static String location(String table) {
		return "optional:classpath:org/lockspring/jdbc/schema-" + table + "-@@platform@@.sql";
	}

	public String getSchema() {
		return this.schema;
	}

	public void setSchema(String schema) {
		this.schema = schema;
	}

	public @Nullable String getPlatform() {
		return this.platform;
	}

	public void setPlatform(@Nullable String platform) {
		this.platform = platform;
	}

	public @Nullable DatabaseInitializationMode getInitializeSchema() {
		return this.initializeSchema;
	}

	public void setInitializeSchema(@Nullable DatabaseInitializationMode initializeSchema) {
		this.initializeSchema = initializeSchema;
	}

	public boolean isContinueOnError() {
		return this.continueOnError;
	}

	public void setContinueOnError(boolean continueOnError) {
		this.continueOnError = continueOnError;
	}

}
