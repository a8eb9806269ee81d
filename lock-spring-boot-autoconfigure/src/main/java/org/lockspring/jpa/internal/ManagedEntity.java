package org.lockspring.jpa.internal;

import java.util.List;

import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.EventSource;
import org.hibernate.persister.entity.EntityPersister;

import org.springframework.dao.OptimisticLockingFailureException;

/**
 * An entity in a persistence context, with the ways to refuse it or leave it alone.
 *
 * @param session the session of the persistence context
 * @param entity the entity
 * @param entry the session's record of the entity
 * @param reports the reports of the lock
 * @param doubts receives the reasons why it may be stale without a version to tell
 */
record ManagedEntity(EventSource session, Object entity, EntityEntry entry, EntityReports reports,
		List<String> doubts) {

	EntityPersister persister() {
		return this.entry.getPersister();
	}

	EntityState state() {
		return new EntityState(this.session, this.entity, this.entry);
	}

	/** Return whether a flush would insert, update or delete the row. */
	boolean isPending() {
		return !this.entry.isExistsInDatabase() || this.entry.getStatus() == Status.DELETED || state().isChanged();
	}

	/** Return whether a version refuses a write that overwrites newer data. */
	boolean hasVersion() {
		return this.entry.isExistsInDatabase() && persister().isVersioned();
	}

	/**
	 * Leave a row alone that may be stale: let its version decide, or report that it has
	 * none.
	 * @throws OptimisticLockingFailureException if the version has changed
	 */
	void leaveAlone(RowReader reader, String reason) {
		if (!persister().isVersioned()) {
			this.doubts.add(reason);
			this.reports.leftAlone(this.entry.getEntityName(), reason);
		}
		else if (!persister().getVersionType().isEqual(this.entry.getVersion(), reader.version(this.entry))) {
			evictFromCache();
			throw refusal("its version has changed since. It cannot be refreshed, because " + reason);
		}
	}

	/**
	 * Without the eviction, every retry of a refused request would read the same stale
	 * state.
	 */
	void evictFromCache() {
		this.session.getFactory().getCache().evictEntityData(this.entry.getEntityName(), this.entry.getId());
	}

	OptimisticLockingFailureException refusal(String cause) {
		return new OptimisticLockingFailureException(this.reports.refusal(this.entry, cause));
	}

	ReplacedValues refusalAtFlush(String cause) {
		return new ReplacedValues(new StoredValues(this.session), this.reports.refusal(this.entry, cause));
	}

}
