package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.proxy.HibernateProxy;
import org.hibernate.type.BasicType;
import org.hibernate.type.CollectionType;
import org.hibernate.type.CompositeType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

import org.springframework.util.CollectionUtils;

/**
 * A copy of the unflushed changes in a persistence context. Two copies are the same if
 * the application has only read in between. Taking a copy sends no statement and, unlike
 * Hibernate's dirty check, cascades nothing.
 */
final class PendingChanges {

	private final SessionImplementor session;

	private final PersistenceContext context;

	/** The values of each changed or new entity, and of each changed collection. */
	private final IdentityHashMap<Object, List<Value>> changes = new IdentityHashMap<>();

	/** The number of additions to each lazy collection that was not loaded. */
	private final IdentityHashMap<Object, Integer> additions = new IdentityHashMap<>();

	/**
	 * Take a copy.
	 * @param earlier the copy that this one will be compared with, if any
	 */
	PendingChanges(SessionImplementor session, @Nullable PendingChanges earlier) {
		if (earlier != null) {
			this.additions.putAll(earlier.additions);
		}
		this.session = session;
		this.context = session.getPersistenceContextInternal();
		for (var managed : this.context.reentrantSafeEntityEntries()) {
			addEntity(managed.getKey(), managed.getValue());
		}
		var collections = this.context.getCollectionEntries();
		if (collections != null) {
			collections.forEach(this::addCollection);
		}
	}

	boolean isEmpty() {
		return this.changes.isEmpty();
	}

	boolean isSameAs(@Nullable PendingChanges other) {
		return other != null && this.changes.size() == other.changes.size()
				&& this.changes.entrySet()
					.stream()
					.allMatch((change) -> areSame(change.getValue(), other.changes.get(change.getKey())));
	}

	private void addEntity(Object entity, EntityEntry entry) {
		EntityPersister persister = entry.getPersister();
		Object[] loaded = entry.getLoadedState();
		if (entry.getStatus() == Status.DELETED) {
			add(entity, List.of());
		}
		else if (loaded != null) {
			List<Value> values = values(persister.getPropertyTypes(), persister.getValues(entity)).toList();
			if (!entry.isExistsInDatabase()
					|| !areSame(values, values(persister.getPropertyTypes(), loaded).toList())) {
				add(entity, values);
			}
		}
	}

	private void addCollection(PersistentCollection<?> collection, CollectionEntry entry) {
		CollectionPersister persister = entry.getLoadedPersister();
		if (persister == null
				|| !(collection.isDirty() || (collection.wasInitialized() && !collection.equalsSnapshot(persister)))) {
			return;
		}
		@SuppressWarnings("removal") // the mapping model has no Type, which the
										// comparison needs
		CollectionType type = persister.getCollectionType();
		if (!collection.wasInitialized()) {
			List<Object> queued = new ArrayList<>();
			collection.queuedAdditionIterator().forEachRemaining(queued::add);
			this.additions.put(collection, queued.size());
			add(collection, elements(type, queued).toList());
			return;
		}
		List<Value> now = elements(type, collection.getValue()).toList();
		// Loading is no change: it appends the additions, and then takes the snapshot
		int added = this.additions.getOrDefault(collection, 0);
		boolean onlyLoaded = added > 0 && added <= now.size() && collection.equalsSnapshot(persister);
		add(collection, onlyLoaded ? now.subList(now.size() - added, now.size())
				: Stream.concat(Stream.of(new Value(type, collection)), now.stream()).toList());
	}

	/** Note a change, and the new entities that a flush may reach through it. */
	private void add(Object changed, List<Value> values) {
		this.changes.put(changed, values.stream().map(this::copy).toList());
		for (Value value : values) {
			Object entity = value.content();
			if (value.type().isEntityType() && entity != null && isFetched(entity)
					&& !(entity instanceof HibernateProxy) && this.context.getEntry(entity) == null
					&& !this.changes.containsKey(entity)) {
				EntityPersister persister = this.session.getEntityPersister(null, entity);
				add(entity, values(persister.getPropertyTypes(), persister.getValues(entity)).toList());
			}
		}
	}

	private Stream<Value> values(Type[] types, Object[] contents) {
		return IntStream.range(0, types.length).boxed().flatMap((i) -> values(types[i], contents[i]));
	}

	private Stream<Value> values(Type type, @Nullable Object content) {
		Stream<Value> value = Stream.of(new Value(type, content));
		if (content == null || !isFetched(content)) {
			return value;
		}
		if (type instanceof CompositeType embedded && !type.isAnyType()) {
			return values(embedded.getSubtypes(), embedded.getPropertyValues(content, this.session));
		}
		return (type instanceof CollectionType collection && !(content instanceof PersistentCollection<?>))
				? Stream.concat(value, elements(collection, content)) : value;
	}

	private Stream<Value> elements(CollectionType type, Object collection) {
		Type element = type.getElementType(this.session.getFactory());
		if (collection instanceof Map<?, ?> map) {
			return map.entrySet()
				.stream()
				.flatMap((entry) -> Stream.concat(Stream.of(new Value(type, entry.getKey())),
						values(element, entry.getValue())));
		}
		Collection<?> all = (collection instanceof Collection<?> elements) ? elements
				: CollectionUtils.arrayToList(collection);
		return all.stream().flatMap((content) -> values(element, content));
	}

	private Value copy(Value value) {
		return value.isBasic()
				? new Value(value.type(), value.type().deepCopy(value.content(), this.session.getFactory())) : value;
	}

	private boolean areSame(List<Value> left, @Nullable List<Value> right) {
		return right != null && left.size() == right.size()
				&& IntStream.range(0, left.size()).allMatch((i) -> isSame(left.get(i), right.get(i)));
	}

	@SuppressWarnings("ReferenceEquality") // the equals of an entity could load it
	private boolean isSame(Value left, Value right) {
		Type type = left.type();
		if (left.content() == right.content() || !left.isBasic() || !right.isBasic() || type != right.type()) {
			return left.content() == right.content();
		}
		return new StoredValues(this.session).isSame(type, left.content(), right.content());
	}

	private static boolean isFetched(Object content) {
		return !StoredValues.isUnfetched(content);
	}

	/** A basic value, or a reference that is compared by identity. */
	private record Value(Type type, @Nullable Object content) {

		boolean isBasic() {
			return this.type instanceof BasicType<?> && this.content != null && isFetched(this.content);
		}

	}

}
