package org.lockspring.jpa.internal;

import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.event.spi.EventSource;
import org.hibernate.type.ComponentType;
import org.hibernate.type.ManyToOneType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * The references of an entity that are read as null although their columns are set,
 * because a restriction hides the target or its row is missing. After a refresh, an
 * update would store that null.
 *
 * @param managed the entity
 * @param reader reads its columns
 * @param ownRow whether the open transaction has written the whole row, so that a null is
 * its own doing, as for a target whose unique key is null
 */
record HiddenTargets(ManagedEntity managed, RowReader reader, boolean ownRow) {

	/**
	 * Put the known references back into the stored attributes, if nobody has changed
	 * them.
	 */
	void restore(@Nullable Object[] known, @Nullable Object[] stored) {
		restore("", this.managed.persister().getPropertyNames(), this.managed.persister().getPropertyTypes(), known,
				stored);
	}

	/** Return whether any reference was put back. */
	private boolean restore(String prefix, String[] names, Type[] types, @Nullable Object[] known,
			@Nullable Object[] stored) {
		boolean restored = false;
		for (int i = 0; i < types.length; i++) {
			Object value = known[i];
			if (value == null || StoredValues.isAbsent(value)) {
				continue;
			}
			if (types[i] instanceof ComponentType embedded) {
				EventSource session = this.managed.session();
				@Nullable Object[] parts = embedded.getPropertyValues(stored[i], session);
				if (restore(prefix + names[i] + ".", embedded.getPropertyNames(), embedded.getSubtypes(),
						embedded.getPropertyValues(value, session), parts)) {
					Object copy = embedded.deepCopy((stored[i] != null) ? stored[i] : value, session.getFactory());
					stored[i] = embedded.replacePropertyValues(copy, parts, session);
					restored = true;
				}
			}
			else if (stored[i] == null && types[i] instanceof ManyToOneType type
					&& (this.ownRow || isUnchanged(prefix + names[i], type, value))) {
				stored[i] = value;
				restored = true;
			}
		}
		return restored;
	}

	private boolean isUnchanged(String path, ManyToOneType type, Object reference) {
		StoredValues values = new StoredValues(this.managed.session());
		EntityKey target = values.key(type, reference);
		if (target == null || this.reader.find(target) != null) {
			return false;
		}
		Object id = type.isReferenceToPrimaryKey() ? target.getIdentifier() : null;
		if (!this.reader.hasForeignKey(this.managed.entry(), path, id)) {
			return false;
		}
		if (id != null && !mayBeDeleted(values.managed(type, reference))) {
			return true;
		}
		this.managed.reports().hiddenTarget(this.managed.entry().getEntityName() + "#" + path);
		return false;
	}

	/**
	 * {@link MissingRow} rejects the call if someone has changed the columns of a hidden
	 * target.
	 */
	private boolean mayBeDeleted(@Nullable Object target) {
		EventSource session = this.managed.session();
		EntityEntry entry = (target != null) ? session.getPersistenceContextInternal().getEntry(target) : null;
		return entry != null && this.reader.hiddenColumns(entry) == null;
	}

}
