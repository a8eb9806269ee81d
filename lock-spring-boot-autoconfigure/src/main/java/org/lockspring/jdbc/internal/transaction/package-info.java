/**
 * The {@code transaction} backend, and the runs of {@code once}.
 */
@NullMarked
package org.lockspring.jdbc.internal.transaction;

import org.jspecify.annotations.NullMarked;
