package org.lockspring.jpa.internal;

import java.sql.Connection;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import jakarta.persistence.Parameter;
import jakarta.persistence.criteria.CriteriaQuery;
import jakarta.persistence.criteria.Expression;
import jakarta.persistence.criteria.Path;
import jakarta.persistence.criteria.Predicate;
import jakarta.persistence.criteria.Root;
import org.hibernate.CacheMode;
import org.hibernate.Filter;
import org.hibernate.Hibernate;
import org.hibernate.StatelessSession;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.event.spi.EventSource;
import org.hibernate.internal.FilterImpl;
import org.hibernate.jpa.SpecHints;
import org.hibernate.metamodel.mapping.EntityIdentifierMapping;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.query.Query;
import org.hibernate.query.criteria.HibernateCriteriaBuilder;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * Reads copies of a session's entities on its connection. A stateless session does that,
 * because it neither flushes nor calls entity callbacks. It shares no local transaction
 * with the caller's session, which a failed read would mark for rollback.
 */
final class RowReader implements AutoCloseable {

	/** Databases limit the parameters of a statement. */
	private static final int BATCH = 500;

	private final Map<EntityKey, Object> rows = new HashMap<>();

	/** The types of which {@link #rows} has every row that still exists. */
	private final Set<EntityPersister> complete = new HashSet<>();

	/** The copies of the caller's collections that were read together. */
	private final Map<CollectionEntry, PersistentCollection<?>> collections = new HashMap<>();

	private final EventSource session;

	private final StatelessSession reader;

	private final SharedSessionContractImplementor internals;

	private final AbortGuard guard;

	@SuppressWarnings({ "deprecation", "removal" }) // Hibernate 6.6 has no other methods
	RowReader(EventSource session) {
		Connection connection = session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
		this.session = session;
		this.reader = session.getFactory()
			.withStatelessOptions()
			.connection(connection)
			.tenantIdentifier(session.getTenantIdentifierValue())
			.statementInspector(session.getJdbcSessionContext().getStatementInspector())
			.openStatelessSession();
		this.internals = (SharedSessionContractImplementor) this.reader;
		if (this.internals.getCacheMode() != CacheMode.IGNORE) {
			this.internals.setCacheMode(CacheMode.IGNORE);
		}
		session.getFactory().getDefinedFilterNames().forEach(this::copyFilter);
		this.guard = new AbortGuard(session, connection);
	}

	/** Without the caller's filters, a filtered collection would look stale. */
	private void copyFilter(String name) {
		if (!(this.session.getEnabledFilter(name) instanceof FilterImpl filter)) {
			this.internals.disableFilter(name);
			return;
		}
		Filter copy = this.internals.enableFilter(name);
		filter.getParameters().forEach((parameter, value) -> {
			if (value instanceof Collection<?> list) {
				copy.setParameterList(parameter, list);
			}
			else {
				copy.setParameter(parameter, value);
			}
		});
	}

	/** Read many rows with few queries, so that {@link #row} needs none. */
	void prefetch(EntityPersister persister, List<EntityEntry> entries) {
		// A query would bypass a loader, and cannot tell two mappings of a class apart
		if (CustomLoad.hasLoader(persister)
				|| !persister.getEntityName().equals(persister.getMappedClass().getName())) {
			return;
		}
		List<Object> ids = entries.stream().map(EntityEntry::getId).toList();
		Map<EntityKey, Object> found = new HashMap<>();
		for (int from = 0; from < ids.size(); from += BATCH) {
			query(persister.getMappedClass(), ids.subList(from, Math.min(ids.size(), from + BATCH)))
				.forEach((row) -> found
					.put(this.session.generateEntityKey(persister.getIdentifier(row, this.internals), persister), row));
		}
		this.rows.putAll(found);
		// The database may spell an id differently, and filters apply to queries only
		entries.forEach((entry) -> found.remove(entry.getEntityKey()));
		if (found.isEmpty() && !persister.isAffectedByEnabledFilters(this.session.getLoadQueryInfluencers(), false)) {
			this.complete.add(persister);
		}
	}

	/**
	 * Read collections of one role with few queries, after the rows of their owners.
	 * @param loaded the caller's collections
	 */
	void prefetchCollections(CollectionPersister role, List<PersistentCollection<?>> loaded) {
		CollectionBatch batch = new CollectionBatch(this.internals, role);
		if (loaded.size() < 2 || !batch.isPossible()) {
			return;
		}
		PersistenceContext context = this.session.getPersistenceContextInternal();
		for (int from = 0; from < loaded.size(); from += BATCH) {
			Map<CollectionEntry, PersistentCollection<?>> copies = new LinkedHashMap<>();
			for (PersistentCollection<?> collection : loaded.subList(from, Math.min(loaded.size(), from + BATCH))) {
				CollectionEntry entry = context.getCollectionEntry(collection);
				Object owner = this.rows.get(context.getEntry(collection.getOwner()).getEntityKey());
				if (owner != null) {
					copies.put(entry, unloaded(entry, Hibernate.unproxy(owner)));
				}
			}
			if (copies.size() > 1) {
				clear();
				batch.load(List.copyOf(copies.values()));
				clear();
				this.collections.putAll(copies);
			}
		}
	}

	/** Return the elements of a collection, if it was read together with others. */
	@Nullable Object prefetched(PersistentCollection<?> collection) {
		PersistentCollection<?> copy = this.collections
			.get(this.session.getPersistenceContextInternal().getCollectionEntry(collection));
		return (copy != null && copy.wasInitialized()) ? copy.getValue() : null;
	}

	private <T> List<T> query(Class<T> type, List<Object> ids) {
		CriteriaQuery<T> query = this.reader.getCriteriaBuilder().createQuery(type);
		Root<T> root = query.from(type);
		query.where(hasId(root, ids));
		// The empty graph leaves out eager associations, which are compared separately
		return this.reader.createQuery(query)
			.setHint(SpecHints.HINT_SPEC_FETCH_GRAPH, this.reader.createEntityGraph(type))
			.getResultList();
	}

	/** Return a copy of an entity, or {@code null} if {@code find} would not find it. */
	@Nullable Object row(EntityEntry entry) {
		Object row = this.rows.get(entry.getEntityKey());
		return (row != null || this.complete.contains(entry.getPersister())) ? Hibernate.unproxy(row) : find(entry);
	}

	/** Read a new copy as {@code find} does, with its eager associations. */
	@Nullable Object find(EntityEntry entry) {
		return find(entry.getEntityKey());
	}

	@Nullable Object find(EntityKey key) {
		Object id = copyOf(key.getPersister().getIdentifierType(), key.getIdentifier());
		clear();
		try {
			return Hibernate.unproxy(this.reader.get(key.getEntityName(), id));
		}
		catch (UnsupportedOperationException ex) {
			String query = CustomLoad.queryName(key.getPersister()).orElseThrow(() -> ex);
			return Hibernate.unproxy(load(query, key.getPersister().getMappedClass(), id));
		}
	}

	/**
	 * Run a custom loader without its flush mode, which a stateless session of Hibernate
	 * 6 refuses.
	 */
	@SuppressWarnings({ "deprecation", "removal", "NullAway" }) // null means no mode
	private @Nullable Object load(String query, Class<?> type, @Nullable Object id) {
		Query<?> loader = this.reader.createNamedQuery(query, type);
		loader.setHibernateFlushMode(null);
		Parameter<?> parameter = loader.getParameters().iterator().next();
		clear();
		return ((parameter.getName() != null) ? loader.setParameter(parameter.getName(), id)
				: loader.setParameter(parameter.getPosition(), id))
			.uniqueResult();
	}

	/** Return the result of {@link CustomLoad#repeat}. */
	@Nullable Object @Nullable [] loadAsCaller(EntityEntry entry) {
		EntityPersister persister = entry.getPersister();
		return CustomLoad.repeat(this.session, persister, copyOf(persister.getIdentifierType(), entry.getId()));
	}

	/** Read an attribute that bytecode enhancement loads lazily. */
	@Nullable Object attribute(EntityEntry entry, String name) {
		CriteriaQuery<Object> query = this.reader.getCriteriaBuilder().createQuery();
		Root<?> root = query.from(entry.getPersister().getMappedClass());
		query.select(root.get(name)).where(hasId(root, List.of(entry.getId())));
		return this.reader.createQuery(query).uniqueResult();
	}

	private static Predicate hasId(Root<?> root, List<Object> ids) {
		return root.get(EntityIdentifierMapping.ID_ROLE_NAME).in(ids);
	}

	/**
	 * Return whether the column of a reference is set.
	 * @param path the attribute, after the embeddables that contain it, with dots
	 * @param value the value that it must have, or {@code null} for any
	 */
	boolean hasForeignKey(EntityEntry entry, String path, @Nullable Object value) {
		HibernateCriteriaBuilder criteria = this.reader.getCriteriaBuilder();
		CriteriaQuery<Long> query = criteria.createQuery(Long.class);
		Root<?> root = query.from(entry.getPersister().getMappedClass());
		Path<?> reference = root;
		for (String name : StringUtils.delimitedListToStringArray(path, ".")) {
			reference = reference.get(name);
		}
		// Hibernate cannot select fk(), and would join the target without it
		Expression<?> column = criteria.fk(reference);
		query.select(criteria.count(root))
			.where(hasId(root, List.of(entry.getId())),
					(value != null) ? column.in(List.of(value)) : column.isNotNull());
		return this.reader.createQuery(query).getSingleResult() > 0;
	}

	/**
	 * Return the state of a row that {@code find} does not find, or {@code null} if it
	 * counts as deleted.
	 */
	Object @Nullable [] hiddenColumns(EntityEntry entry) {
		Restriction restriction = Restriction.of(this.session, entry.getPersister());
		return (restriction == Restriction.BASIC_ATTRIBUTES || restriction == Restriction.FILTER)
				? entry.getPersister().getDatabaseSnapshot(entry.getId(), this.internals) : null;
	}

	/** Return the stored version, or {@code null} if the row is gone. */
	@Nullable Object version(EntityEntry entry) {
		return entry.getPersister().getCurrentVersion(entry.getId(), this.internals);
	}

	/**
	 * Return the stored elements of a collection.
	 * @param copy the copy of its owner
	 * @param value the attribute in that copy, which enhancement may have left out
	 */
	Object collection(CollectionEntry entry, Object copy, @Nullable Object value) {
		if (value != null && value.getClass().isArray()) {
			return value;
		}
		PersistentCollection<?> collection = (value instanceof PersistentCollection<?> own) ? own
				: unloaded(entry, copy);
		clear();
		this.reader.fetch(collection);
		return collection.getValue();
	}

	@SuppressWarnings("removal") // the mapping model has no Type for the key
	private PersistentCollection<?> unloaded(CollectionEntry entry, Object owner) {
		CollectionPersister persister = Objects.requireNonNull(entry.getLoadedPersister());
		Object key = copyOf(persister.getKeyType(), entry.getLoadedKey());
		PersistentCollection<?> collection = persister.getCollectionSemantics()
			.instantiateWrapper(key, persister, this.internals);
		collection.setSnapshot(key, persister.getRole(), null);
		collection.setOwner(owner);
		return collection;
	}

	/** Hibernate loads into a composite id, which can be the caller's entity itself. */
	private @Nullable Object copyOf(Type type, @Nullable Object id) {
		return new StoredValues(this.internals).adopt(type, id, null);
	}

	/** Prepare for the next read after a failure, or throw an outage. */
	void recover(Throwable failure) {
		this.guard.recover(failure);
		clear();
	}

	/** A stateless session does not always forget what it has read. */
	private void clear() {
		this.internals.getPersistenceContextInternal().clear();
	}

	@Override
	public void close() {
		try (this.guard) {
			this.reader.close();
		}
	}

}
