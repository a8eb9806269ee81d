package org.lockspring.jpa.internal;

import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

import org.hibernate.Hibernate;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.Status;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.CollectionType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Finds pending changes of an association on its owning side. Hibernate does not write
 * the inverse side, so it keeps no reliable snapshot of it.
 *
 * @param values the values of the caller's session
 * @param target the entity on the inverse side
 */
record OwningSide(StoredValues values, Object target) {

	/** Return whether a flush may still link an entity to the target, or unlink it. */
	boolean isPending(@Nullable Object reference) {
		if (reference == null || !Hibernate.isInitialized(reference)) {
			return false;
		}
		Object entity = Hibernate.unproxy(reference);
		EntityEntry entry = this.values.session().getPersistenceContextInternal().getEntry(entity);
		if (entry == null || !entry.isExistsInDatabase() || entry.getStatus() == Status.DELETED) {
			return true;
		}
		Type[] types = entry.getPersister().getPropertyTypes();
		Object[] current = entry.getPersister().getValues(entity);
		Object[] known = Objects.requireNonNullElse(entry.getLoadedState(), current);
		return IntStream.range(0, types.length).anyMatch((i) -> isPending(types[i], known[i], current[i]));
	}

	/**
	 * Return whether a flush has replaced one entity's link to the target by another's.
	 * @param from the entity that was linked, if any
	 * @param to the entity that should be linked now, if any
	 */
	boolean hasWritten(@Nullable Object from, @Nullable Object to) {
		return (from == null || isWritten(from, false)) && (to == null || isWritten(to, true));
	}

	private boolean isWritten(Object reference, boolean linked) {
		if (!Hibernate.isInitialized(reference) || isPending(reference)) {
			return false;
		}
		Object entity = Hibernate.unproxy(reference);
		EntityPersister persister = this.values.session()
			.getPersistenceContextInternal()
			.getEntry(entity)
			.getPersister();
		return isLinked(persister.getPropertyTypes(), persister.getValues(entity)) == linked;
	}

	private boolean isLinked(Type[] types, @Nullable Object[] attributes) {
		return IntStream.range(0, types.length)
			.anyMatch((i) -> (types[i] instanceof ComponentType embedded)
					? isLinked(embedded.getSubtypes(), embedded.getPropertyValues(attributes[i], this.values.session()))
					: isTarget(types[i], attributes[i]));
	}

	private boolean isPending(Type type, @Nullable Object known, @Nullable Object current) {
		if (type instanceof ComponentType embedded) {
			@Nullable Object[] before = embedded.getPropertyValues(known, this.values.session());
			@Nullable Object[] now = embedded.getPropertyValues(current, this.values.session());
			return IntStream.range(0, embedded.getSubtypes().length)
				.anyMatch((i) -> isPending(embedded.getSubtypes()[i], before[i], now[i]));
		}
		if (type instanceof CollectionType plural && current instanceof PersistentCollection<?> links) {
			Type element = plural.getElementType(this.values.session().getFactory());
			return links.isDirty() && links.wasInitialized()
					&& hasTarget(element, links.getStoredSnapshot()) != hasTarget(element, links);
		}
		return isTarget(type, known) != isTarget(type, current);
	}

	private boolean hasTarget(Type type, @Nullable Object container) {
		Object elements = (container instanceof Map<?, ?> map) ? map.values() : container;
		return elements instanceof Collection<?> all && all.stream().anyMatch((element) -> isTarget(type, element));
	}

	private boolean isTarget(Type type, @Nullable Object value) {
		return type.isEntityType() && !StoredValues.isAbsent(value) && type.getReturnedClass().isInstance(this.target)
				&& this.values.isSame(type, this.target, value);
	}

}
