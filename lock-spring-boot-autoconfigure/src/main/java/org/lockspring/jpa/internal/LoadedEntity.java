package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import org.hibernate.LockMode;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.util.Assert;

/**
 * A managed entity and its loaded collections, compared with their rows.
 * <p>
 * {@code Session.refresh} is of no use here: it cascades to entities with pending
 * changes, and replaces all collections and embeddables.
 */
final class LoadedEntity {

	private final ManagedEntity managed;

	private final StoredValues values;

	private final EntityEntry entry;

	private final EntityPersister persister;

	private final EntityState state;

	LoadedEntity(ManagedEntity managed) {
		this.managed = managed;
		this.values = new StoredValues(managed.session());
		this.entry = managed.entry();
		this.persister = managed.persister();
		this.state = managed.state();
	}

	/**
	 * Compare the entity with the database, and change nothing yet.
	 * @param loaded its loaded collections
	 * @return refreshes what is stale
	 * @throws OptimisticLockingFailureException if that could lose a change
	 */
	Runnable compare(RowReader reader, List<PersistentCollection<?>> loaded) {
		Assert.state(this.state.isReadOnly() || this.entry.getLoadedState() != null,
				"It was attached to the session without being read");
		Consumer<String> unverified = (reason) -> this.managed.leaveAlone(reader, reason);
		Object copy = reader.row(this.entry);
		if (copy == null) {
			return new MissingRow(this.managed, loaded).compare(reader, unverified);
		}
		if (!this.persister.isVersioned()) {
			this.state.attributeWithoutEquals().ifPresent(this.managed.reports()::missingEquals);
		}
		@Nullable Object[] known = this.state.known();
		@Nullable Object[] stored = new StoredRow(this.values, reader, this.entry, known).attributes(copy, unverified);
		new HiddenTargets(this.managed, reader, this.state.hasWrittenRow()).restore(known, stored);
		int[] stale = this.state.stale(this.state.attributes(), stored, reader, unverified);
		List<LoadedCollection> collections = loaded.stream()
			.map((collection) -> read(collection, reader, copy))
			.toList();
		List<LoadedCollection> staleCollections = collections.stream().filter(LoadedCollection::isStale).toList();
		if (stale.length == 0 && staleCollections.isEmpty()) {
			return () -> {
			};
		}
		this.managed.evictFromCache();
		staleCollections.forEach(LoadedCollection::evictFromCache);
		boolean changed = this.state.isChanged();
		boolean newerRow = IntStream.of(stale).anyMatch(this.state::revealsNewerRow);
		if ((newerRow && (changed || isLockedOptimistically() || collections.stream().anyMatch(this::changesOwner)))
				|| IntStream.of(stale).anyMatch((i) -> this.state.isChanged(i) && !this.state.mayOverwrite(i))
				|| !staleCollections.stream().allMatch(LoadedCollection::isRefreshable)) {
			throw this.managed
				.refusal("it has changed in the database since. A refresh could lose the caller's changes");
		}
		// @PostLoad must not take a pending change for stored state
		boolean postLoad = !changed && !this.state.isChangedInMemoryOnly(stored)
				&& collections.stream().filter(LoadedCollection::isChanged).allMatch(staleCollections::contains);
		return () -> refresh(stale, stored, staleCollections, newerRow, postLoad);
	}

	/**
	 * A batch only confirms that a collection is unchanged. Its joins can repeat the
	 * elements of a bag, if they lead to another owner in the batch.
	 */
	private LoadedCollection read(PersistentCollection<?> collection, RowReader reader, Object copy) {
		Object rows = reader.prefetched(collection);
		LoadedCollection batched = (rows != null) ? new LoadedCollection(this.values, collection, (path) -> rows)
				: null;
		return (batched != null && !batched.isStale()) ? batched : readAlone(collection, reader, copy);
	}

	/** Some versions of Hibernate filter an eager collection, except in {@code find}. */
	private LoadedCollection readAlone(PersistentCollection<?> collection, RowReader reader, Object copy) {
		LoadedCollection fetched = LoadedCollection.read(this.values, collection, reader, copy);
		Object found = (fetched.isFilteredAndEager() && fetched.isStale()) ? reader.find(this.entry) : null;
		if (found == null) {
			return fetched;
		}
		LoadedCollection joined = LoadedCollection.read(this.values, collection, reader, found);
		return joined.isStale() ? fetched : joined;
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

	private void refresh(int[] stale, @Nullable Object[] stored, List<LoadedCollection> collections, boolean newerRow,
			boolean postLoad) {
		Object entity = this.managed.entity();
		// Loading comes first: its failure must not leave a new version with old values
		@Nullable Object[] fresh = new Object[stored.length];
		for (int i : stale) {
			fresh[i] = this.values.adopt(this.persister.getPropertyTypes()[i], stored[i], entity);
		}
		ReplacedValues replaced = this.managed
			.refusalAtFlush("the caller has changed a part of it that the lock had replaced with newer data");
		List<Runnable> pending = new ArrayList<>();
		try {
			collections.forEach((collection) -> pending.add(collection.refresh(replaced)));
			for (int i : stale) {
				this.state.refresh(i, fresh[i], replaced);
			}
			if (newerRow && this.persister.isVersioned() && this.persister.isMutable()) {
				LockMode mode = this.entry.getLockMode();
				this.entry.postUpdate(entity, this.entry.getLoadedState(), this.persister.getVersion(entity));
				this.entry.setLockMode(mode);
			}
			if (postLoad) {
				// Transient fields may be derived from what was refreshed
				this.persister.getFactory().getEventEngine().getCallbackRegistry().postLoad(entity);
			}
		}
		finally {
			pending.forEach(Runnable::run);
		}
	}

}
