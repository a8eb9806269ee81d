package org.lockspring.jpa.internal;

import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.CacheStoreMode;
import org.hibernate.CacheMode;
import org.hibernate.event.spi.EventSource;
import org.hibernate.jpa.SpecHints;
import org.lockspring.LockLease;

/**
 * Keeps sessions from reading the second-level cache while they are under a lock, because
 * other instances do not update the cache of this one.
 */
final class CacheBypass {

	private static final String RETRIEVE = SpecHints.HINT_SPEC_CACHE_RETRIEVE_MODE;

	private static final String STORE = SpecHints.HINT_SPEC_CACHE_STORE_MODE;

	/** Weak, because a session may be closed before its lock ends. */
	private final Map<EventSource, Original> originals = Collections.synchronizedMap(new WeakHashMap<>());

	void begin(EventSource session, LockLease lease) {
		var options = session.getFactory().getSessionFactoryOptions();
		if (options.isSecondLevelCacheEnabled() || options.isQueryCacheEnabled()) {
			this.originals.computeIfAbsent(session, CacheBypass::original).locks().add(lease.name());
			// The properties also apply to find, which can ignore the session's cache
			// mode
			session.setProperty(RETRIEVE, CacheRetrieveMode.BYPASS);
			session.setProperty(STORE, CacheStoreMode.REFRESH);
		}
	}

	void end(EventSource session, LockLease lease) {
		Original original = this.originals.get(session);
		if (original != null && original.locks().remove(lease.name()) && original.locks().isEmpty()) {
			this.originals.remove(session);
			session.setProperty(RETRIEVE, original.retrieve());
			session.setProperty(STORE, original.store());
			session.setCacheMode(original.mode());
		}
	}

	private static Original original(EventSource session) {
		Map<String, Object> properties = session.getProperties();
		return new Original(session.getCacheMode(),
				(properties.get(RETRIEVE) instanceof CacheRetrieveMode retrieve) ? retrieve
						: session.getCacheRetrieveMode(),
				(properties.get(STORE) instanceof CacheStoreMode store) ? store : session.getCacheStoreMode(),
				new HashSet<>());
	}

	/** The settings of a session, and the locks that override them. */
	private record Original(CacheMode mode, CacheRetrieveMode retrieve, CacheStoreMode store, Set<String> locks) {
	}

}
