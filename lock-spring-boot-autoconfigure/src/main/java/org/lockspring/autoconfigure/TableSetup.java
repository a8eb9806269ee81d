package org.lockspring.autoconfigure;

import java.util.List;
import java.util.Objects;

import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.sql.init.DatabaseInitializationMode;

/** Decides whether and with which script each table is created. */
record TableSetup(LockTables tables, TableSetup.Settings settings) implements AopInfrastructureBean {

	/** Return a setup in which only the properties of each table count. */
	static TableSetup defaults() {
		return new TableSetup(new LockTables(null, "lock_", List.of()),
				new Settings(DatabaseInitializationMode.EMBEDDED));
	}

	/** Return the table's own mode if it is set, and otherwise that of all tables. */
	DatabaseInitializationMode mode(TableScript script) {
		return Objects.requireNonNullElse(script.getInitializeSchema(), this.settings.initialize());
	}

	/**
	 * Settings of all tables.
	 *
	 * @param initialize Whether to create the tables. The property 'initialize-schema' of
	 * a table overrides it.
	 */
	@ConfigurationProperties("lock.tables")
	record Settings(@DefaultValue("embedded") DatabaseInitializationMode initialize) implements AopInfrastructureBean {
	}

}
