package org.lockspring.testing;

import java.sql.Connection;
import java.sql.DatabaseMetaData;

import javax.sql.DataSource;

import org.lockspring.sql.LockTables;

import org.springframework.jdbc.core.JdbcTemplate;

/** Creates {@code lock_fence} for a guard that a test constructs itself. */
public final class FenceTables {

	private FenceTables() {
	}

	public static void create(DataSource database) {
		JdbcTemplate jdbc = new JdbcTemplate(database);
		jdbc.execute(jdbc.execute((Connection connection) -> {
			DatabaseMetaData product = connection.getMetaData();
			return LockTables.DEFAULT.in(product.getDatabaseProductName(), product.getDatabaseProductVersion())
				.createStatement("fence");
		}));
	}

}
