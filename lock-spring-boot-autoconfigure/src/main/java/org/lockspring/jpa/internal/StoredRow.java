package org.lockspring.jpa.internal;

import java.util.function.Consumer;
import java.util.stream.IntStream;

import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.BasicType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * The stored attributes of an entity, without the differences that only come from the way
 * in which they were read.
 */
final class StoredRow {

	private final StoredValues values;

	private final RowReader reader;

	private final EntityEntry entry;

	/** The attributes as the caller's session last read or wrote them. */
	private final @Nullable Object[] known;

	StoredRow(StoredValues values, RowReader reader, EntityEntry entry, @Nullable Object[] known) {
		this.values = values;
		this.reader = reader;
		this.entry = entry;
		this.known = known;
	}

	/**
	 * Return the stored attributes. One that cannot be compared has its known value.
	 * @param copy the reader's copy of the entity
	 * @param unverified receives the reason for each such attribute
	 */
	@Nullable Object[] attributes(Object copy, Consumer<String> unverified) {
		EntityPersister persister = this.entry.getPersister();
		Type[] types = persister.getPropertyTypes();
		@Nullable Object[] first = read(copy);
		if (IntStream.range(0, types.length)
			.allMatch(
					(i) -> StoredValues.isPlain(types[i]) || this.values.isStored(types[i], this.known[i], first[i]))) {
			return first;
		}
		// Only an eager load resolves a dangling or restricted reference to null. And a
		// value without equals, such as a Blob, differs even between two reads
		Object again = this.reader.find(this.entry);
		@Nullable Object[] second = (again != null) ? read(again) : first;
		for (int i = 0; i < types.length; i++) {
			if (!this.values.isRepeatable(types[i], first[i], second[i])) {
				unverified.accept("the values of its attribute '%s' cannot be compared"
					.formatted(persister.getPropertyNames()[i]));
				second[i] = this.known[i];
			}
		}
		return second;
	}

	private @Nullable Object[] read(Object copy) {
		EntityPersister persister = this.entry.getPersister();
		@Nullable Object[] stored = persister.getValues(copy);
		for (int i = 0; i < stored.length; i++) {
			Type type = persister.getPropertyTypes()[i];
			if (StoredValues.isUnfetched(this.known[i]) || type.isCollectionType()) {
				continue;
			}
			if (StoredValues.isUnfetched(stored[i])) {
				stored[i] = this.reader.attribute(this.entry, persister.getPropertyNames()[i]);
			}
			else if (type instanceof BasicType<?> && isMadeByAccessors(i, stored[i])) {
				stored[i] = this.known[i];
			}
		}
		return stored;
	}

	/** The snapshot has the column, but the copy has what its getter makes of that. */
	private boolean isMadeByAccessors(int attribute, @Nullable Object stored) {
		EntityPersister persister = this.entry.getPersister();
		Type type = persister.getPropertyTypes()[attribute];
		if (persister.getAttributeMapping(attribute).getPropertyAccess().getGetter().getMethod() == null
				|| this.values.isStored(type, this.known[attribute], stored)) {
			return false;
		}
		try {
			// An empty instance, because a setter may ignore its argument
			Object probe = persister.instantiate(null, this.values.session());
			persister.setValue(probe, attribute, type.deepCopy(this.known[attribute], persister.getFactory()));
			return this.values.isSame(type, persister.getValue(probe, attribute), stored);
		}
		catch (RuntimeException ex) {
			return false; // the accessors need other attributes
		}
	}

}
