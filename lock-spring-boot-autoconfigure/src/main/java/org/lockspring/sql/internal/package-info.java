/**
 * The claim and the cleanup of old rows, for JDBC and R2DBC alike.
 */
@NullMarked
package org.lockspring.sql.internal;

import org.jspecify.annotations.NullMarked;
