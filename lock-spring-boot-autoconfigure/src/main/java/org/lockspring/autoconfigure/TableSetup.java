package org.lockspring.autoconfigure;

import java.util.List;
import java.util.Objects;

import org.lockspring.sql.LockTables;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.jdbc.init.DatabaseInitializationProperties;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;

/** Decides whether and with which script each table is created. */
record TableSetup(LockTables tables, TableSetup.Settings settings,
		Environment environment) implements AopInfrastructureBean {

	/** Return a setup in which only the properties of each table count. */
	static TableSetup of(DatabaseInitializationProperties properties) {
		return new TableSetup(new LockTables(null, "lock_", List.of()), new Settings(properties.getInitializeSchema()),
				new StandardEnvironment());
	}

	/** Return the table's own mode if it is set, and otherwise that of all tables. */
	DatabaseInitializationMode mode(DatabaseInitializationProperties properties) {
		ConfigurationProperties bound = AnnotationUtils.findAnnotation(properties.getClass(),
				ConfigurationProperties.class);
		return (bound == null) ? properties.getInitializeSchema()
				: Objects.requireNonNull(Binder.get(this.environment)
					.bind(bound.prefix() + ".initialize-schema", DatabaseInitializationMode.class)
					.orElse(this.settings.initialize()));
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
