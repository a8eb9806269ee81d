package org.lockspring.jpa.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.hibernate.event.spi.EventSource;

/**
 * Remembers the database that a persistence context has read from while its caller waits
 * for a lock. If advice behind the lock chooses that database, the thread has another one
 * in front of the advice, whose rows must not replace the entities. Only calls with such
 * advice need this.
 */
final class EntityOrigins {

	private static final Log logger = LogFactory.getLog(EntityOrigins.class);

	private final Map<EventSource, String> origins = Collections.synchronizedMap(new WeakHashMap<>());

	/** Called before the persistence context returns its connection. */
	void remember(EventSource session) {
		if (followsAdvice(session) && session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()) {
			database(session).ifPresent((origin) -> this.origins.put(session, origin));
		}
	}

	/**
	 * Return whether the entities may be from another database than the thread has now.
	 */
	boolean mayDiffer(EventSource session) {
		if (!followsAdvice(session)) {
			return false;
		}
		String origin = this.origins.get(session);
		return origin == null || database(session).filter(origin::equals).isEmpty();
	}

	/** A transaction keeps its connection, whatever the advice chooses. */
	private static boolean followsAdvice(EventSource session) {
		return !session.isTransactionInProgress()
				&& session.getPersistenceContextInternal().getNumberOfManagedEntities() > 0;
	}

	private static Optional<String> database(EventSource session) {
		try {
			Connection connection = session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
			return Optional
				.of(connection.getMetaData().getURL() + " " + connection.getCatalog() + " " + connection.getSchema());
		}
		catch (SQLException | RuntimeException ex) {
			logger.debug("The thread has no database for the persistence context", ex);
			return Optional.empty();
		}
	}

}
