/**
 * Configures the stores other than a single Redis and JDBC.
 */
@NullMarked
package org.lockspring.autoconfigure.internal.store;

import org.jspecify.annotations.NullMarked;
