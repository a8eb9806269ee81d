package org.lockspring.jpa.internal;

import java.util.List;
import java.util.function.Consumer;

import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.metamodel.MappingMetamodel;
import org.hibernate.type.BasicType;
import org.hibernate.type.Type;

import org.springframework.dao.OptimisticLockingFailureException;

/**
 * A managed entity that {@code find} no longer finds in the database.
 *
 * @param managed the entity
 * @param collections its loaded collections
 */
record MissingRow(ManagedEntity managed, List<PersistentCollection<?>> collections) {

	/**
	 * Find out whether its row has been deleted since it was read, and change nothing
	 * yet.
	 * @return hides a deleted entity
	 * @throws OptimisticLockingFailureException if a change could be lost
	 */
	Runnable compare(RowReader reader, Consumer<String> unverified) {
		this.managed.evictFromCache();
		Restriction restriction = Restriction.of(this.managed.session(), this.managed.persister());
		Object[] hidden = reader.hiddenColumns(this.managed.entry());
		if ((hidden == null) ? needsRow() : isStale(hidden, reader, unverified)) {
			throw this.managed.refusal("its row has been deleted since");
		}
		if (hidden != null && restriction == Restriction.FILTER) {
			unverified.accept("a filter hides its row");
		}
		return () -> {
			if (hidden == null) {
				hide(restriction == Restriction.OTHER_DATA);
			}
		};
	}

	private boolean isStale(Object[] row, RowReader reader, Consumer<String> unverified) {
		EntityState state = this.managed.state();
		Type[] types = this.managed.persister().getPropertyTypes();
		return state.stale(state.attributes().filter((i) -> types[i] instanceof BasicType<?>), row, reader,
				unverified).length > 0;
	}

	/** Return whether a flush would write the row, or rows that belong to it. */
	private boolean needsRow() {
		MappingMetamodel mappings = this.managed.session().getFactory().getMappingMetamodel();
		return this.managed.entry().getStatus().isDeletedOrGone() || this.managed.state().isChanged()
				|| this.collections.stream()
					.anyMatch((collection) -> collection.isDirty()
							&& !mappings.getCollectionDescriptor(collection.getRole()).isInverse());
	}

	/**
	 * Hide the entity from {@code find}. It stays managed, so that a later change fails
	 * instead of being ignored.
	 * @param rowMayExist whether the database might accept that change
	 */
	@SuppressWarnings("ReferenceEquality")
	private void hide(boolean rowMayExist) {
		PersistenceContext context = this.managed.session().getPersistenceContextInternal();
		Object entity = this.managed.entity();
		// The caller may have persisted another entity with this id
		if (context.getEntity(this.managed.entry().getEntityKey()) == entity) {
			context.removeEntityHolder(this.managed.entry().getEntityKey());
			if (rowMayExist) {
				this.managed.refusalAtFlush("the caller has changed or removed it after the deletion of its row")
					.watch(() -> context.getEntry(entity) == null || !needsRow());
			}
		}
	}

}
