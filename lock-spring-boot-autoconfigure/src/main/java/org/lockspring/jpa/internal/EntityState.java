package org.lockspring.jpa.internal;

import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

import org.hibernate.LockMode;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.EventSource;
import org.hibernate.persister.entity.AbstractEntityPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.OneToOneType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a managed entity. Each has three values: the one that the session
 * last read or wrote (known), the one in the entity (current), and the one in the
 * database (stored). It is <em>changed</em> if current differs from known, and
 * <em>stale</em> if stored does.
 */
final class EntityState {

	private final EventSource session;

	private final StoredValues values;

	private final Object entity;

	private final EntityEntry entry;

	private final EntityPersister persister;

	private final Type[] types;

	private final @Nullable Object[] current;

	private final @Nullable Object[] known;

	/** Read the current values through the application's getters, which can fail. */
	EntityState(EventSource session, Object entity, EntityEntry entry) {
		this.session = session;
		this.values = new StoredValues(session);
		this.entity = entity;
		this.entry = entry;
		this.persister = entry.getPersister();
		this.types = this.persister.getPropertyTypes();
		this.current = this.persister.getValues(entity);
		// A read-only entity has no snapshot
		this.known = Objects.requireNonNullElseGet(entry.getLoadedState(), this.current::clone);
	}

	/** Return whether the caller has changed a column, and not written it yet. */
	boolean isChanged() {
		return attributes().anyMatch((i) -> isWritten(i) && isChanged(i));
	}

	boolean isChanged(int attribute) {
		return !this.values.isSame(this.types[attribute], this.known[attribute], this.current[attribute]);
	}

	/** Return a copy of the current attributes. */
	@Nullable Object[] copy() {
		return attributes()
			.mapToObj((i) -> isWritten(i) ? this.types[i].deepCopy(this.current[i], this.session.getFactory()) : null)
			.toArray();
	}

	/** Return whether a column has changed since a {@link #copy}. */
	boolean differsFrom(@Nullable Object[] copy) {
		return attributes()
			.anyMatch((i) -> isWritten(i) && !this.values.isSame(this.types[i], copy[i], this.current[i]));
	}

	/** Return an unchanged attribute that Hibernate takes for changed. */
	Optional<String> attributeWithoutEquals() {
		return attributes()
			.filter((i) -> isWritten(i) && !this.types[i].isAssociationType() && !StoredValues.isAbsent(this.known[i])
					&& !StoredValues.isAbsent(this.current[i]) && !isChanged(i)
					&& this.types[i].isDirty(this.known[i], this.current[i], this.session))
			.mapToObj(this::name)
			.findFirst();
	}

	/** Return a copy of the known attributes. */
	@Nullable Object[] known() {
		return this.known.clone();
	}

	/**
	 * Return the attributes whose difference from the row means that someone has written.
	 * @param unverified receives the reason if the differences could have another cause
	 */
	int[] stale(IntStream attributes, @Nullable Object[] row, RowReader reader, Consumer<String> unverified) {
		int[] different = attributes.filter((i) -> isStale(i, row)).toArray();
		Optional<String> code = (different.length > 0) ? CustomLoad.of(this.session, this.persister) : Optional.empty();
		if (code.isEmpty()) {
			return different;
		}
		// A new load shows the attributes that the code changes, and into what
		@Nullable Object[] loaded = reader.loadAsCaller(this.entry);
		if (loaded != null) {
			IntPredicate untouched = (i) -> this.values.isStored(this.types[i], loaded[i], row[i]);
			if (IntStream.of(different)
				.allMatch(untouched.or((i) -> this.values.isStored(this.types[i], this.known[i], loaded[i])))) {
				return IntStream.of(different).filter(untouched).toArray();
			}
		}
		unverified.accept("it differs from its row, and %s may be the cause".formatted(code.get()));
		return new int[0];
	}

	private boolean isStale(int attribute, @Nullable Object[] row) {
		Type type = this.types[attribute];
		Object stored = row[attribute];
		Object value = this.current[attribute];
		OwningSide owningSide = new OwningSide(this.values, this.entity);
		if (this.values.isStored(type, this.known[attribute], stored)) {
			// Someone may have undone a link that the caller has written. An association
			// by primary key has no such link
			return type instanceof OneToOneType inverse && !inverse.isReferenceToPrimaryKey() && isChanged(attribute)
					&& owningSide.hasWritten(this.known[attribute], value);
		}
		if (isChangedInMemoryOnly(attribute, row)) {
			return false;
		}
		if (isWritten(attribute)) {
			return !(isChanged(attribute) && this.values.isStoredWhereWritten(type, this.known[attribute], stored));
		}
		// A flush does not update the snapshot for attributes that it does not write
		if (!type.isEntityType()) {
			return !isChanged(attribute);
		}
		return !this.values.isStored(type, value, stored)
				&& !owningSide.isPending((stored != null) ? this.values.managed(type, stored) : value);
	}

	/**
	 * Return whether the caller has changed a read-only entity, as far as that shows
	 * without a snapshot. A flush still cascades through such a change.
	 */
	boolean isChangedInMemoryOnly(@Nullable Object[] row) {
		return attributes().anyMatch((i) -> isChangedInMemoryOnly(i, row));
	}

	private boolean isChangedInMemoryOnly(int attribute, @Nullable Object[] row) {
		if (!isReadOnly() || !isUpdatable(attribute)
				|| this.values.isStored(this.types[attribute], this.current[attribute], row[attribute])) {
			return false;
		}
		if (this.types[attribute].isEntityType()
				&& new OwningSide(this.values, this.entity).isPending(this.current[attribute])) {
			return true;
		}
		return this.persister.isVersioned() && this.persister.getPropertyVersionability()[attribute]
				&& this.values.isStored(this.types[version()], this.known[version()], row[version()]);
	}

	/** Return whether a stale attribute conflicts with any pending change. */
	boolean revealsNewerRow(int attribute) {
		return this.persister.isVersioned() ? attribute == version() : isUpdatable(attribute) && !hasWrittenRow();
	}

	/** Return whether only this transaction's own SQL can have made a change stale. */
	boolean mayOverwrite(int attribute) {
		return isWritten(attribute) && hasWrittenRow();
	}

	boolean hasWrittenRow() {
		return hasWrittenRow(this.session, this.entry);
	}

	/**
	 * Return whether the open transaction has written, and thereby locked, the whole row.
	 * Any difference is then its own doing: a trigger, a default, padding or a bulk
	 * statement.
	 */
	@SuppressWarnings({ "deprecation", "removal" }) // Hibernate 6.6 has no other method
	static boolean hasWrittenRow(EventSource session, EntityEntry entry) {
		return entry.getLockMode() == LockMode.WRITE && session.isTransactionInProgress()
				&& !entry.getPersister().getEntityMetamodel().isDynamicUpdate()
				&& entry.getPersister() instanceof AbstractEntityPersister tables && tables.getTableSpan() == 1;
	}

	/** Make a stored value the known one, and the current one unless that is changed. */
	void refresh(int attribute, @Nullable Object value, ReplacedValues replaced) {
		Type type = this.types[attribute];
		if (!isChanged(attribute)) {
			this.persister.setValue(this.entity, attribute, value);
			replaced.watch(type, this.current[attribute]);
		}
		this.known[attribute] = type.deepCopy(value, this.session.getFactory());
	}

	boolean isReadOnly() {
		return this.entry.getStatus() == Status.READ_ONLY;
	}

	private boolean isWritten(int attribute) {
		return !isReadOnly() && isUpdatable(attribute);
	}

	private boolean isUpdatable(int attribute) {
		return this.persister.getPropertyUpdateability()[attribute] && !(this.types[attribute] instanceof OneToOneType);
	}

	private int version() {
		return this.persister.getVersionMapping().getVersionAttribute().getStateArrayPosition();
	}

	String name(int attribute) {
		return this.persister.getEntityName() + "#" + this.persister.getPropertyNames()[attribute];
	}

	IntStream attributes() {
		return IntStream.range(0, this.types.length);
	}

}
