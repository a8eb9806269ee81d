package org.lockspring.sql.internal;

import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlTrait;

/** Tells the library's dialects from those of an application. */
public final class BuiltInDialects {

	private BuiltInDialects() {
	}

	public static boolean include(SqlDialect dialect) {
		return dialect.getClass().getPackageName().equals(SqlDialect.class.getPackageName());
	}

	/** A dialect of the application may have other statements for PostgreSQL. */
	public static boolean isPostgreSql(SqlDialect dialect) {
		return include(dialect) && dialect.has(SqlTrait.ABORTS_ON_ERROR) && dialect.supports("PostgreSQL");
	}

}
