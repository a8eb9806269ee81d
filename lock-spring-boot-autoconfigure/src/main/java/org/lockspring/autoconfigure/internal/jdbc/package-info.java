/**
 * Configures the pools, tables and transactions of everything that uses JDBC.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.jdbc;

import org.jspecify.annotations.NullMarked;
