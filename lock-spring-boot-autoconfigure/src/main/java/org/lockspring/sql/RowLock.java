package org.lockspring.sql;

import java.time.Duration;
import java.util.Map;

/**
 * A request of the backend 'transaction' for one row.
 *
 * @param parameters the parameters of the statement, among them {@code millis} for the
 * wait time
 * @param waitTime how long the statement may wait for another transaction; zero if not at
 * all
 * @param joined whether the transaction did other work before, and must be able to
 * continue if the row is busy
 * @since 0.1.0
 */
public record RowLock(Map<String, ?> parameters, Duration waitTime, boolean joined) {
}
