package org.lockspring.jpa;

import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.hibernate.CacheMode;
import org.hibernate.Filter;
import org.hibernate.Hibernate;
import org.hibernate.StatelessSession;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.EventSource;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/**
 * The entities of a persistence context when a lock is acquired or released.
 *
 * @param session the session of the persistence context
 * @param lock the lock, as messages name it
 * @param reported the attributes that a warning has named
 */
record ManagedEntities(EventSource session, String lock, Set<String> reported) {

	private static final Log logger = LogFactory.getLog(ManagedEntities.class);

	/**
	 * Compare all entities and loaded collections with the database, then refresh what is
	 * stale.
	 * @throws org.springframework.dao.OptimisticLockingFailureException if that could
	 * lose a change. Nothing has been refreshed then
	 */
	void refresh() {
		Map<EntityPersister, List<LoadedEntity>> types = entities()
			.filter((loaded) -> loaded.entry().isExistsInDatabase())
			.collect(Collectors.groupingBy((loaded) -> loaded.entry().getPersister(), LinkedHashMap::new,
					Collectors.toList()));
		types.keySet().removeIf((persister) -> !persister.isMutable() && !persister.hasCollections());
		if (types.isEmpty()) {
			return;
		}
		var collections = loadedCollections();
		List<Runnable> refreshes = new ArrayList<>();
		// A stateless session does not flush, and calls no entity callbacks
		try (StatelessSession reader = this.session.statelessWithOptions().connection().noInterceptor().open()) {
			reader.setCacheMode(CacheMode.IGNORE);
			copyFilters(reader);
			types.forEach((persister, entities) -> {
				Iterator<?> rows = reader
					.getMultiple(persister.getMappedClass(),
							entities.stream().map((loaded) -> loaded.entry().getId()).toList())
					.iterator();
				// Hibernate 7.2 omits this, and then fails to fetch the collections
				((SharedSessionContractImplementor) reader).getPersistenceContextInternal().clear();
				for (LoadedEntity loaded : entities) {
					refreshes.add(
							compare(loaded, collections.getOrDefault(loaded.entity(), List.of()), reader, rows.next()));
				}
			});
		}
		refreshes.forEach(Runnable::run);
	}

	private Runnable compare(LoadedEntity loaded, List<PersistentCollection<?>> collections, StatelessSession reader,
			@Nullable Object row) {
		if (row == null) {
			return loaded.compareMissing(this.lock);
		}
		if (!loaded.entry().getPersister().isVersioned()) {
			loaded.attributeWithoutEquals().ifPresent(this::reportMissingEquals);
		}
		StoredValues values = new StoredValues(this.session);
		Object copy = Hibernate.unproxy(row);
		return loaded.compare(copy,
				collections.stream()
					.map((collection) -> new LoadedCollection(values, collection, reader, copy))
					.toList(),
				this.lock, this::reportOverwrite);
	}

	/** Without the caller's filters, a filtered collection would look stale. */
	private void copyFilters(StatelessSession reader) {
		for (String name : this.session.getFactory().getDefinedFilterNames()) {
			Filter filter = this.session.getEnabledFilter(name);
			if (filter == null) {
				reader.disableFilter(name);
				continue;
			}
			Filter copy = reader.enableFilter(name);
			for (String parameter : this.session.getFactory().getFilterDefinition(name).getParameterNames()) {
				Object value = filter.getParameterValue(parameter);
				if (value instanceof Collection<?> list) {
					copy.setParameterList(parameter, list);
				}
				else {
					copy.setParameter(parameter, value);
				}
			}
		}
	}

	/** Return the entities that the caller has changed and not written yet. */
	List<Object> changed() {
		return entities().filter(LoadedEntity::isChanged).map(LoadedEntity::entity).toList();
	}

	/**
	 * Warn about the first entity that a critical section has changed, and that no
	 * transaction has written.
	 * @param changedBefore the entities that were changed before the critical section
	 */
	void reportUnwritten(Set<Object> changedBefore) {
		entities()
			.filter((loaded) -> !loaded.entry().getPersister().isVersioned() && !changedBefore.contains(loaded.entity())
					&& loaded.isChanged())
			.findFirst()
			.map((loaded) -> loaded.entry().getEntityName())
			.filter(this.reported::add)
			.ifPresent((entity) -> logger
				.warn(("Lock %s ends, and no transaction has written the %s that was changed under it. If a later "
						+ "transaction of the same request writes it, it overwrites what others have changed. Make the "
						+ "locked method @Transactional, or save the entity in it")
					.formatted(this.lock, entity)));
	}

	private Stream<LoadedEntity> entities() {
		StoredValues values = new StoredValues(this.session);
		return Stream.of(this.session.getPersistenceContextInternal().reentrantSafeEntityEntries())
			.filter((managed) -> managed.getValue().getStatus() == Status.MANAGED
					|| managed.getValue().getStatus() == Status.READ_ONLY)
			.filter((managed) -> Hibernate.isInitialized(managed.getKey()))
			.map((managed) -> new LoadedEntity(values, managed.getKey(), managed.getValue()));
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

	private void reportOverwrite(String attribute) {
		if (this.reported.add(attribute)) {
			logger.warn(
					("Lock %s: SQL has changed %s without a new version, and a change from before the lock will overwrite it. "
							+ "If that SQL can come from another caller, let it increment the version, "
							+ "or change the entity only under the lock")
						.formatted(this.lock, attribute));
		}
	}

	private void reportMissingEquals(String name) {
		if (this.reported.add(name)) {
			logger
				.warn(("The class of %s, or of a part of it, has no equals. Hibernate therefore considers each entity "
						+ "as changed, and every transaction writes the whole rows of all entities that the request has read. "
						+ "This overwrites what others have changed under their locks. Add equals and hashCode to the class")
					.formatted(name));
		}
	}

}
