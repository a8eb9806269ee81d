package org.lockspring.autoconfigure.internal.jdbc;

import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.util.DriverDataSource;
import org.jspecify.annotations.Nullable;

/** The properties that a copied pool gives to its driver. */
record DriverProperties(HikariConfig pool) {

	/** Return whether the pool connects through a URL, and not through a data source. */
	boolean areUsed() {
		return this.pool.getDataSource() == null && this.pool.getDataSourceClassName() == null;
	}

	/** Return what the application has set, in the URL or as a property. */
	@Nullable String get(String name) {
		Matcher parameter = Pattern.compile("[?&]" + name + "=([^&]*)").matcher(this.pool.getJdbcUrl());
		return parameter.find() ? parameter.group(1)
				: Objects.toString(this.pool.getDataSourceProperties().get(name), null);
	}

	void add(Map<String, String> added) {
		// The pool shares its properties with the application's, and its URL identifies
		// the database to takeovers, so neither may change
		Properties properties = new Properties();
		properties.putAll(this.pool.getDataSourceProperties());
		properties.putAll(added);
		this.pool.setDataSource(new DriverDataSource(this.pool.getJdbcUrl(), this.pool.getDriverClassName(), properties,
				this.pool.getUsername(), this.pool.getPassword()));
	}

}
