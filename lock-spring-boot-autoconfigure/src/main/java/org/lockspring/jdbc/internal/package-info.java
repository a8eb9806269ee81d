/**
 * Connections, routers and statements, for everything that uses JDBC.
 */
@NullMarked
package org.lockspring.jdbc.internal;

import org.jspecify.annotations.NullMarked;
