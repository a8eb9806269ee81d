package org.lockspring.jpa;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import org.hibernate.LockMode;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.BasicType;
import org.hibernate.type.OneToOneType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * A managed entity, compared with its row. Each attribute has three values: the one that
 * the session last read or wrote (known), the one in the entity (current), and the one in
 * the database (stored). It is <em>changed</em> if current differs from known, and
 * <em>stale</em> if stored does.
 * <p>
 * {@code Session.refresh} is of no use here: it cascades to entities with pending
 * changes, and replaces all collections and embeddables.
 */
final class LoadedEntity {

	private final StoredValues values;

	private final Object entity;

	private final EntityEntry entry;

	private final EntityPersister persister;

	private final Type[] types;

	private final Object[] current;

	private final Object[] known;

	LoadedEntity(StoredValues values, Object entity, EntityEntry entry) {
		this.values = values;
		this.entity = entity;
		this.entry = entry;
		this.persister = entry.getPersister();
		this.types = this.persister.getPropertyTypes();
		this.current = this.persister.getValues(entity);
		// A read-only entity has no snapshot
		this.known = Objects.requireNonNullElseGet(entry.getLoadedState(), this.current::clone);
	}

	Object entity() {
		return this.entity;
	}

	EntityEntry entry() {
		return this.entry;
	}

	/** Return whether the caller has changed a column, and not written it yet. */
	boolean isChanged() {
		return attributes().anyMatch((i) -> isWritten(i) && isChanged(i));
	}

	/** Return an unchanged attribute that Hibernate takes for changed. */
	Optional<String> attributeWithoutEquals() {
		return attributes()
			.filter((i) -> isWritten(i) && !this.types[i].isAssociationType()
					&& !StoredValues.isUnfetched(this.known[i]) && !isChanged(i)
					&& this.types[i].isDirty(this.known[i], this.current[i], this.values.session()))
			.mapToObj(this::name)
			.findFirst();
	}

	/**
	 * Compare the entity with its copy from another session, and change nothing yet.
	 * @param overwriting receives each attribute whose pending change may hide an update
	 * by another caller
	 * @return refreshes what is stale
	 * @throws OptimisticLockingFailureException if that could lose a change
	 */
	Runnable compare(Object row, List<LoadedCollection> collections, String lock, Consumer<String> overwriting) {
		Object[] stored = storedValues(row);
		int[] stale = attributes().filter((i) -> isStale(i, stored[i])).toArray();
		List<LoadedCollection> staleCollections = collections.stream().filter(LoadedCollection::isStale).toList();
		if (stale.length == 0 && staleCollections.isEmpty()) {
			return () -> {
			};
		}
		evictFromCache();
		staleCollections.forEach(LoadedCollection::evictFromCache);
		boolean changed = isChanged();
		boolean newerRow = IntStream.of(stale).anyMatch(this::revealsNewerRow);
		if ((newerRow && (changed || isLockedOptimistically() || collections.stream().anyMatch(this::changesOwner)))
				|| IntStream.of(stale).anyMatch((i) -> isChanged(i) && !mayOverwrite(i))
				|| !staleCollections.stream().allMatch(LoadedCollection::isRefreshable)) {
			throw refusal(lock, "it has changed in the database since. A refresh could lose the caller's changes");
		}
		return () -> {
			ReplacedValues replaced = new ReplacedValues(this.values,
					message(lock, "the caller has changed a part of it that the lock had replaced with newer data"));
			IntStream.of(stale)
				.filter((i) -> isChanged(i) && !hasWrittenRow())
				.mapToObj(this::name)
				.forEach(overwriting);
			IntStream.of(stale).forEach((i) -> refresh(i, stored[i], replaced));
			List<Runnable> pending = staleCollections.stream()
				.map((collection) -> collection.refresh(replaced))
				.toList();
			if (newerRow && this.persister.isVersioned()) {
				refreshVersion();
			}
			try {
				// Transient fields may be derived from what was refreshed. The callback
				// must not take a pending change for stored state
				if (!changed && collections.stream()
					.filter(LoadedCollection::isChanged)
					.allMatch(staleCollections::contains)) {
					this.values.session().getFactory().getEventEngine().getCallbackRegistry().postLoad(this.entity);
				}
			}
			finally {
				pending.forEach(Runnable::run);
			}
		};
	}

	/**
	 * Return whether a stale attribute conflicts with any pending change to the entity.
	 */
	private boolean revealsNewerRow(int attribute) {
		return this.persister.isVersioned() ? attribute == this.persister.getVersionPropertyIndex()
				: isWritten(attribute) && !hasWrittenRow();
	}

	/**
	 * A refresh would hide the newer version from the check that the caller has asked
	 * for.
	 */
	private boolean isLockedOptimistically() {
		return this.entry.getLockMode() == LockMode.OPTIMISTIC
				|| this.entry.getLockMode() == LockMode.OPTIMISTIC_FORCE_INCREMENT;
	}

	private boolean changesOwner(LoadedCollection collection) {
		return collection.isChanged() && (collection.isVersioned() || !this.persister.isVersioned());
	}

	/**
	 * A mutable value may also have parts that the caller has not changed, and that are
	 * stale.
	 */
	private boolean mayOverwrite(int attribute) {
		return isWritten(attribute) && (!this.types[attribute].isMutable() || hasWrittenRow());
	}

	/**
	 * Return whether the open transaction has written, and thereby locked, the whole row.
	 * Any difference is then its own doing: a trigger, a default, padding or a bulk
	 * statement.
	 */
	private boolean hasWrittenRow() {
		return this.entry.getLockMode() == LockMode.WRITE && this.values.session().isTransactionInProgress()
				&& !this.persister.isDynamicUpdate() && !this.persister.hasMultipleTables();
	}

	/**
	 * Compare an entity whose row another session does not find.
	 * @return hides the entity from {@code find}. It stays managed, so that a later
	 * change fails instead of being ignored
	 * @throws OptimisticLockingFailureException if a change could be lost
	 */
	@SuppressWarnings("ReferenceEquality")
	Runnable compareMissing(String lock) {
		evictFromCache();
		// Unlike a query, this also finds a row that an @SQLRestriction excludes
		Object[] row = snapshot();
		if ((row == null) ? isChanged() : attributes()
			.anyMatch((i) -> this.types[i] instanceof BasicType<?> && isWritten(i) && isStale(i, row[i]))) {
			throw refusal(lock, "its row has been deleted since");
		}
		return () -> {
			PersistenceContext context = this.values.session().getPersistenceContextInternal();
			// The caller may have persisted another entity with this id
			if (row == null && context.getEntity(this.entry.getEntityKey()) == this.entity) {
				context.removeEntityHolder(this.entry.getEntityKey());
			}
		};
	}

	/** Otherwise, every retry of a refused request would read the same stale state. */
	private void evictFromCache() {
		this.values.session()
			.getFactory()
			.getCache()
			.evictEntityData(this.persister.getEntityName(), this.entry.getId());
	}

	private Object[] storedValues(Object row) {
		Object[] stored = this.persister.getValues(row);
		int[] lazy = attributes()
			.filter((i) -> this.types[i] instanceof BasicType<?> && StoredValues.isUnfetched(stored[i])
					&& !StoredValues.isUnfetched(this.known[i]))
			.toArray();
		Object[] columns = (lazy.length > 0) ? snapshot() : null;
		if (columns != null) {
			IntStream.of(lazy).forEach((i) -> stored[i] = columns[i]);
		}
		return stored;
	}

	private Object @Nullable [] snapshot() {
		return this.persister.getDatabaseSnapshot(this.entry.getId(), this.values.session());
	}

	private boolean isStale(int attribute, @Nullable Object stored) {
		Type type = this.types[attribute];
		if (!this.persister.isMutable() || this.values.isStored(type, this.known[attribute], stored)) {
			return false;
		}
		// A flush does not update the snapshot for attributes that it does not write
		if (isWritten(attribute) || !type.isEntityType()) {
			return isWritten(attribute) || !isChanged(attribute);
		}
		Object value = this.current[attribute];
		return !this.values.isStored(type, value, stored) && !new OwningSide(this.values, this.entity)
			.isPending((stored != null) ? this.values.managed(type, stored) : value);
	}

	private boolean isChanged(int attribute) {
		return !this.values.isSame(this.types[attribute], this.known[attribute], this.current[attribute]);
	}

	private boolean isWritten(int attribute) {
		return this.persister.getPropertyUpdateability()[attribute] && !(this.types[attribute] instanceof OneToOneType);
	}

	private void refresh(int attribute, @Nullable Object stored, ReplacedValues replaced) {
		Type type = this.types[attribute];
		Object value = this.values.adopt(type, stored, this.entity);
		if (!isChanged(attribute)) {
			this.persister.setValue(this.entity, attribute, value);
			replaced.watch(type, this.current[attribute]);
		}
		this.known[attribute] = type.deepCopy(value, this.values.session().getFactory());
	}

	private void refreshVersion() {
		LockMode mode = this.entry.getLockMode();
		this.entry.postUpdate(this.entity, this.entry.getLoadedState(), this.persister.getVersion(this.entity));
		this.entry.setLockMode(mode);
	}

	private String name(int attribute) {
		return this.persister.getEntityName() + "#" + this.persister.getPropertyNames()[attribute];
	}

	private IntStream attributes() {
		return IntStream.range(0, this.types.length);
	}

	private OptimisticLockingFailureException refusal(String lock, String cause) {
		return new OptimisticLockingFailureException(message(lock, cause));
	}

	private String message(String lock, String cause) {
		return ("Lock %s: the entity %s#%s was read before the lock was acquired, and %s. "
				+ "Retry the request, or read and change the entity only inside the locked method. "
				+ "After a bulk statement of your own, clear the persistence context")
			.formatted(lock, this.persister.getEntityName(), this.entry.getId(), cause);
	}

}
