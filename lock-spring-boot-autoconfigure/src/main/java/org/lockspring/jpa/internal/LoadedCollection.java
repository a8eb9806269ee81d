package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.hibernate.Hibernate;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.collection.spi.PersistentIdentifierBag;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.PrivateMember;

import org.springframework.util.Assert;
import org.springframework.util.ObjectUtils;

/** A collection that the caller has loaded, compared with its rows. */
final class LoadedCollection {

	private final StoredValues values;

	private final PersistentCollection<?> collection;

	private final CollectionEntry entry;

	private final CollectionPersister persister;

	private final Object owner;

	private final Type type;

	private final @Nullable Type keyType;

	private final boolean replaced;

	private final List<Element> current;

	private final List<Element> known;

	private final List<Element> stored;

	/**
	 * Compare a collection with its rows.
	 * @param rows reads the stored elements, given the path of the attribute
	 */
	@SuppressWarnings("removal") // the mapping model has no Type for the keys of a map
	LoadedCollection(StoredValues values, PersistentCollection<?> collection, Function<String, Object> rows) {
		this.values = values;

		this.collection = collection;
		this.entry = values.session().getPersistenceContextInternal().getCollectionEntry(collection);
		this.persister = Objects.requireNonNull(this.entry.getLoadedPersister());
		this.owner = Objects.requireNonNull(collection.getOwner());
		this.type = this.persister.getCollectionType().getElementType(values.session().getFactory());
		this.keyType = this.persister.hasIndex() ? this.persister.getIndexType() : null;
		EntityPersister owners = this.persister.getOwnerEntityPersister();
		String path = this.persister.getRole().substring(owners.getEntityName().length() + 1);
		Object value = owners.getPropertyValue(this.owner, path);
		this.replaced = !(value instanceof PersistentCollection<?> present
				&& this.entry.equals(values.session().getPersistenceContextInternal().getCollectionEntry(present)));
		this.current = Hibernate.isInitialized(value) ? elements(value) : List.of();
		Object original = this.entry.getSnapshot();
		Assert.state(original != null || !(this.replaced || collection.isDirty()),
				() -> "The read-only collection '%s' has been changed".formatted(path));
		List<Element> snapshot = (original != null) ? elements(original) : this.current;
		List<Element> found = elements(rows.apply(path));
		// The snapshot includes what was added while the collection was still lazy
		OwningSide side = new OwningSide(values, this.owner);
		boolean inverse = this.persister.isInverse();
		this.known = withoutSurplus(snapshot, found, (element) -> inverse && side.isPending(element.value()));
		this.stored = withoutSurplus(found, snapshot, (element) -> isInsertedEarly(element)
				|| (inverse && side.isPending(values.managed(this.type, element.value()))));
	}

	/**
	 * Read the rows of a collection.
	 * @param row the copy of the collection's owner in {@code reader}
	 */
	static LoadedCollection read(StoredValues values, PersistentCollection<?> collection, RowReader reader,
			Object row) {
		CollectionEntry entry = values.session().getPersistenceContextInternal().getCollectionEntry(collection);
		EntityPersister owners = Objects.requireNonNull(entry.getLoadedPersister()).getOwnerEntityPersister();
		return new LoadedCollection(values, collection,
				(path) -> reader.collection(entry, row, owners.getPropertyValue(row, path)));
	}

	/** Drop the surplus elements that a pending change explains. */
	private List<Element> withoutSurplus(List<Element> these, List<Element> those, Predicate<Element> pending) {
		return without(these, without(these, those).stream().filter(pending).toList());
	}

	/** A new child can get its row before the flush that updates the collection. */
	private boolean isInsertedEarly(Element row) {
		return this.persister.isOneToMany() && new Pool(this.current, false).take(row) != null;
	}

	boolean isChanged() {
		return differ(this.known, this.current, false);
	}

	void evictFromCache() {
		this.values.session()
			.getFactory()
			.getCache()
			.evictCollectionData(this.persister.getRole(), this.entry.getLoadedKey());
	}

	boolean isFilteredAndEager() {
		return !this.persister.isLazy() && this.persister.isAffectedByEnabledFilters(this.values.session());
	}

	boolean isStale() {
		return differ(this.known, this.stored, true);
	}

	/** Return whether a flush of a change checks the version of the owner. */
	boolean isVersioned() {
		return this.persister.isVersioned();
	}

	/**
	 * Return whether the caller's additions and removals also apply to the stored
	 * elements.
	 */
	boolean isRefreshable() {
		if (this.replaced || this.collection instanceof PersistentIdentifierBag) {
			return false;
		}
		if (!isChanged()) {
			return true;
		}
		boolean bothRemoved = !without(removed(), this.stored).isEmpty();
		List<Element> inserted = without(this.stored, this.known);
		Type keys = this.keyType;
		if (keys == null) {
			return !bothRemoved || !hasReplacement(inserted);
		}
		if (this.collection instanceof Map) {
			return !bothRemoved && added().stream()
				.noneMatch((own) -> inserted.stream()
					.anyMatch((other) -> this.values.isSame(keys, own.key(), other.key())));
		}
		// Positions may have shifted, so only appending still means the same
		return !this.persister.isInverse() && removed().isEmpty();
	}

	/**
	 * Return whether an element that both sides have removed may have a conflicting
	 * successor.
	 */
	private boolean hasReplacement(List<Element> inserted) {
		if (this.persister.isInverse()) {
			// The session has the entities whose owning side the caller has set
			return inserted.stream().anyMatch((element) -> this.values.managed(this.type, element.value()) == null);
		}
		// A changed value looks like a removal and an addition
		return !inserted.isEmpty() || (this.type.isMutable() && !added().isEmpty());
	}

	private List<Element> added() {
		return without(this.current, this.known);
	}

	private List<Element> removed() {
		return without(this.known, this.current);
	}

	/**
	 * Change the contents only, because the caller may refer to the collection.
	 * @return repeats the additions and removals of the caller
	 */
	Runnable refresh(ReplacedValues replacedValues) {
		// Equal values may repeat, but the same entity is the same addition
		List<Element> added = this.type.isEntityType() ? without(added(), without(this.stored, this.known)) : added();
		List<Element> removed = removed();
		Pool unchanged = new Pool(this.known, false);
		Pool unused = new Pool(this.current.stream()
			.filter((element) -> this.type.isEntityType() || unchanged.take(element) != null)
			.toList(), true);
		List<Element> fresh = this.stored.stream()
			.map((row) -> Objects.requireNonNullElseGet(unused.take(row), () -> adopt(row)))
			.toList();
		unused.rest().forEach((element) -> replacedValues.watch(this.type, element.value()));
		spareIterators(replacedValues);
		fill(fresh);
		this.entry.postInitialize(this.collection, this.values.session());
		this.collection.clearDirty();
		return () -> {
			if (!added.isEmpty() || !removed.isEmpty()) {
				fill(Stream.concat(without(fresh, removed).stream(), added.stream()).toList());
			}
		};
	}

	/**
	 * Give Hibernate's wrapper a new backing collection. Otherwise, a loop over the
	 * collection that acquires a lock for each element would fail with a
	 * {@code ConcurrentModificationException}. Hibernate has no method for this.
	 */
	private void spareIterators(ReplacedValues replacedValues) {
		Object backing = this.persister.getCollectionSemantics().instantiateRaw(this.stored.size(), this.persister);
		for (Object old : PrivateMember.replace(this.collection, this.collection::isWrapper, backing)) {
			replacedValues.watch(() -> isApplied(elements(old)));
		}
	}

	/** Return whether the collection reflects what was done to its old contents. */
	private boolean isApplied(List<Element> old) {
		Pool present = new Pool(elements(this.collection), false);
		return without(old, this.current).isEmpty()
				&& without(this.current, old).stream().allMatch((removed) -> present.take(removed) == null);
	}

	@SuppressWarnings("unchecked")
	private void fill(List<Element> elements) {
		if (this.collection instanceof Map<?, ?> map) {
			map.clear();
			elements.forEach((element) -> ((Map<Object, Object>) map).put(element.key(), element.value()));
		}
		else {
			Collection<Object> target = (Collection<Object>) this.collection;
			target.clear();
			elements.forEach((element) -> target.add(element.value()));
		}
	}

	private Element adopt(Element row) {
		return new Element((this.keyType != null) ? this.values.adopt(this.keyType, row.key(), this.owner) : null,
				this.values.adopt(this.type, row.value(), this.owner));
	}

	private List<Element> elements(@Nullable Object container) {
		List<Element> elements = new ArrayList<>();
		if (container instanceof Map<?, ?> map) { // also the snapshot of a set
			map.forEach((key, value) -> elements.add(new Element(key, value)));
		}
		else {
			for (Object value : (container instanceof Collection<?> all) ? all.toArray()
					: ObjectUtils.toObjectArray(container)) {
				elements.add(new Element(elements.size(), value));
			}
		}
		if (this.persister.isOneToMany() && this.keyType == null) {
			// A fetch join can repeat the elements of a bag
			Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
			elements.removeIf((element) -> !seen.add(element.value()));
		}
		return elements;
	}

	private boolean differ(List<Element> these, List<Element> those, boolean rounded) {
		Pool pool = new Pool(these, rounded);
		return these.size() != those.size() || those.stream().anyMatch((element) -> pool.take(element) == null);
	}

	private List<Element> without(List<Element> these, List<Element> those) {
		Pool pool = new Pool(those, false);
		return these.stream().filter((element) -> pool.take(element) == null).toList();
	}

	/** An element with its index or key, which counts only if the database stores it. */
	private record Element(@Nullable Object key, @Nullable Object value) {
	}

	/** Elements that are matched once each, without their own {@code equals}. */
	private final class Pool {

		private final Map<Integer, List<Element>> buckets = new HashMap<>();

		private final boolean rounded;

		Pool(List<Element> elements, boolean rounded) {
			this.rounded = rounded;
			elements.forEach((element) -> bucket(element).add(element));
		}

		@Nullable Element take(Element wanted) {
			List<Element> bucket = bucket(wanted);
			for (int i = 0; i < bucket.size(); i++) {
				if (matches(LoadedCollection.this.keyType, bucket.get(i).key(), wanted.key())
						&& matches(LoadedCollection.this.type, bucket.get(i).value(), wanted.value())) {
					return bucket.remove(i);
				}
			}
			return null;
		}

		Stream<Element> rest() {
			return this.buckets.values().stream().flatMap(List::stream);
		}

		private boolean matches(@Nullable Type type, @Nullable Object present, @Nullable Object wanted) {
			StoredValues values = LoadedCollection.this.values;
			return type == null
					|| (this.rounded ? values.isStored(type, present, wanted) : values.isSame(type, present, wanted));
		}

		private List<Element> bucket(Element element) {
			return this.buckets.computeIfAbsent(
					LoadedCollection.this.values.hash(LoadedCollection.this.type, element.value()),
					(hash) -> new ArrayList<>());
		}

	}

}
