/**
 * The SQL of the library, for JDBC and R2DBC alike. Applications use
 * {@link org.lockspring.sql.LockTables} to name the tables, and
 * {@link org.lockspring.sql.SqlDialect} to add a database.
 */
@NullMarked
package org.lockspring.sql;

import org.jspecify.annotations.NullMarked;
