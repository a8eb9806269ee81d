package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.hibernate.Hibernate;
import org.hibernate.LockMode;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.EventSource;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * The entities of a persistence context when a lock is acquired or released.
 *
 * @param session the session of the persistence context
 * @param reports the reports of the lock
 */
record ManagedEntities(EventSource session, EntityReports reports) {

	private static final Log logger = LogFactory.getLog(ManagedEntities.class);

	/**
	 * Compare all entities and loaded collections with the database, then refresh what is
	 * stale. An entity that cannot be compared stays as it is.
	 * @return the entities that have {@linkplain ManagedEntity#doubts() doubts}
	 * @throws OptimisticLockingFailureException if an entity is stale, and cannot be
	 * refreshed without losing a change. Nothing has been refreshed then
	 */
	List<ManagedEntity> refresh() {
		Map<EntityPersister, List<ManagedEntity>> types = entities()
			.filter((managed) -> managed.entry().isExistsInDatabase())
			.collect(Collectors.groupingBy(ManagedEntity::persister, LinkedHashMap::new, Collectors.toList()));
		if (types.isEmpty()) {
			return List.of();
		}
		List<ManagedEntity> all = types.values().stream().flatMap(List::stream).toList();
		var collections = loadedCollections();
		List<Runnable> refreshes = new ArrayList<>();
		try (RowReader reader = new RowReader(this.session)) {
			// After a failure, each row or collection is read by itself
			types.forEach((persister, entities) -> attempt(reader,
					() -> reader.prefetch(persister, entities.stream().map(ManagedEntity::entry).toList())));
			all.stream()
				.flatMap((managed) -> collections.getOrDefault(managed.entity(), List.of()).stream())
				.collect(Collectors.groupingBy(this::role, LinkedHashMap::new, Collectors.toList()))
				.forEach((role, loaded) -> attempt(reader, () -> reader.prefetchCollections(role, loaded)));
			for (ManagedEntity managed : all) {
				List<PersistentCollection<?>> own = collections.getOrDefault(managed.entity(), List.of());
				attempt(reader, () -> refreshes.add(new LoadedEntity(managed).compare(reader, own)))
					.ifPresent((failure) -> leaveAlone(managed, reader, failure, own.isEmpty()));
			}
			refreshes.forEach(Runnable::run);
		}
		return all.stream().filter((each) -> !each.doubts().isEmpty()).toList();
	}

	/**
	 * Return whether the open transaction has written all entities and their collections,
	 * so that no other caller can have.
	 */
	boolean areOwnWork() {
		var collections = loadedCollections();
		return entities().filter((managed) -> managed.entry().isExistsInDatabase())
			.allMatch((managed) -> EntityState.hasWrittenRow(this.session, managed.entry())
					&& collections.getOrDefault(managed.entity(), List.of())
						.stream()
						.allMatch(PersistentCollection::isDirectlyAccessible));
	}

	/** Return the entities whose updates neither a version nor a row lock protects. */
	List<ManagedEntity> unprotected() {
		return entities()
			.filter((managed) -> managed.entry().isExistsInDatabase() && !managed.persister().isVersioned()
					&& managed.entry().getLockMode().lessThan(LockMode.UPGRADE_NOWAIT))
			.toList();
	}

	private CollectionPersister role(PersistentCollection<?> collection) {
		return Objects.requireNonNull(
				this.session.getPersistenceContextInternal().getCollectionEntry(collection).getLoadedPersister());
	}

	/** A version that has not changed vouches for the row, but not for collections. */
	private void leaveAlone(ManagedEntity managed, RowReader reader, Throwable failure, boolean rowOnly) {
		String reason = "it cannot be compared with its row (%s)"
			.formatted(NestedExceptionUtils.getMostSpecificCause(failure).toString().replaceAll("\\s+", " "));
		if (attempt(reader, () -> managed.leaveAlone(reader, reason)).isPresent() || !rowOnly) {
			this.reports.leftAlone(managed.entry().getEntityName(), reason);
		}
	}

	/** Return the failure of a read or a comparison, unless it has to end the call. */
	private Optional<Throwable> attempt(RowReader reader, Runnable step) {
		try {
			step.run();
			return Optional.empty();
		}
		catch (OptimisticLockingFailureException ex) {
			throw ex;
		}
		catch (RuntimeException | LinkageError | AssertionError | StackOverflowError ex) {
			reader.recover(ex);
			this.reports.unreadable(ex);
			logger.debug("An entity cannot be read back or compared", ex);
			return Optional.of(ex);
		}
	}

	/** Return the entities that the caller may have changed and not written yet. */
	List<Object> changed() {
		return withDeleted().filter(ManagedEntities::mayBeChanged).map(ManagedEntity::entity).toList();
	}

	private static boolean mayBeChanged(ManagedEntity managed) {
		try {
			return managed.isPending();
		}
		catch (RuntimeException ex) {
			return true;
		}
	}

	/**
	 * Return the new changes that no transaction has written, and no version protects.
	 * @param changedBefore an earlier result of {@link #changed()}
	 */
	List<ManagedEntity> unwritten(Set<Object> changedBefore) {
		return withDeleted().filter(
				(managed) -> !managed.hasVersion() && !changedBefore.contains(managed.entity()) && managed.isPending())
			.toList();
	}

	private Stream<ManagedEntity> entities() {
		return withDeleted().filter((managed) -> managed.entry().getStatus() != Status.DELETED);
	}

	private Stream<ManagedEntity> withDeleted() {
		return Stream.of(this.session.getPersistenceContextInternal().reentrantSafeEntityEntries())
			.filter((managed) -> managed.getValue().getStatus() == Status.MANAGED
					|| managed.getValue().getStatus() == Status.READ_ONLY
					|| managed.getValue().getStatus() == Status.DELETED)
			.filter((managed) -> Hibernate.isInitialized(managed.getKey()))
			.map((managed) -> new ManagedEntity(this.session, managed.getKey(), managed.getValue(), this.reports,
					new ArrayList<>(0)));
	}

	private IdentityHashMap<Object, List<PersistentCollection<?>>> loadedCollections() {
		IdentityHashMap<Object, List<PersistentCollection<?>>> byOwner = new IdentityHashMap<>();
		this.session.getPersistenceContextInternal().forEachCollectionEntry((collection, entry) -> {
			if (collection.wasInitialized() && entry.getLoadedPersister() != null) {
				byOwner.computeIfAbsent(collection.getOwner(), (owner) -> new ArrayList<>()).add(collection);
			}
		}, false);
		return byOwner;
	}

}
