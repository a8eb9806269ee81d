package org.lockspring.jdbc;

import javax.sql.DataSource;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;

/** Tells whether the database behind a data source can depend on the calling thread. */
final class Routing {

	/** By name, because it is optional. A subclass may route. */
	private static final String HIKARI = "com.zaxxer.hikari.HikariDataSource";

	private Routing() {
	}

	/** Return {@code true} unless the data source is known to have one database. */
	static boolean isPossible(DataSource dataSource) {
		DataSource target = RoutedDatabases
			.withoutProxies((dataSource instanceof FencedDataSource fenced) ? fenced.getWrappedObject() : dataSource);
		return !(target.getClass().getName().equals(HIKARI) || target instanceof EmbeddedDatabase
				|| target.getClass() == DriverManagerDataSource.class
				|| target.getClass() == SimpleDriverDataSource.class);
	}

}
