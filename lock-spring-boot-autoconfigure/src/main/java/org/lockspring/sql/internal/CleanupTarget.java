package org.lockspring.sql.internal;

import java.util.Map;
import java.util.function.Predicate;

import org.lockspring.sql.SqlSession;
import org.lockspring.sql.SqlText;

/**
 * How one pass of a cleanup reaches its database.
 *
 * @param session commits each statement, and should keep no connection between them
 * @param batch the dialect's {@link SqlText#DELETE_UNLOCKED}; may be empty
 * @param blocked whether a failure may be due to another transaction
 * @param parameters those of the {@link RowFilter}
 */
public record CleanupTarget(SqlSession session, String batch, Predicate<RuntimeException> blocked,
		Map<String, ?> parameters) {

}
