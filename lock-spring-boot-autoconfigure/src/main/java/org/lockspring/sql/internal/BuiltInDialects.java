package org.lockspring.sql.internal;

import org.lockspring.sql.SqlDialect;

/** Tells the library's dialects from those of an application. */
public final class BuiltInDialects {

	private BuiltInDialects() {
	}

	public static boolean include(SqlDialect dialect) {
		return dialect.getClass().getPackageName().equals(SqlDialect.class.getPackageName());
	}

}
