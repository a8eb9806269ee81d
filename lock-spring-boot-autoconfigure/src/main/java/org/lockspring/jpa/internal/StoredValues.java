package org.lockspring.jpa.internal;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.metamodel.mapping.EmbeddableMappingType;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.property.access.internal.PropertyAccessStrategyBackRefImpl;
import org.hibernate.property.access.spi.PropertyAccess;
import org.hibernate.proxy.HibernateProxy;
import org.hibernate.proxy.LazyInitializer;
import org.hibernate.type.BasicType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.EntityType;
import org.hibernate.type.OneToOneType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanUtils;

/**
 * Compares attribute values as the database stores them, without loading lazy state.
 *
 * @param session the session that the known values belong to
 */
record StoredValues(SharedSessionContractImplementor session) {

	private static final List<Duration> PRECISIONS = List.of(Duration.ofNanos(1000), Duration.ofMillis(1),
			Duration.ofSeconds(1));

	/** Return whether two values in memory are equal. Collections are ignored. */
	boolean isSame(Type type, @Nullable Object one, @Nullable Object other) {
		return matches(type, one, other, false);
	}

	/**
	 * Return whether the database still has a value, which its column may have rounded.
	 */
	boolean isStored(Type type, @Nullable Object known, @Nullable Object stored) {
		return matches(type, known, stored, true);
	}

	/** Like {@link #isStored}, but ignores the parts that a flush does not write. */
	boolean isStoredWhereWritten(Type type, @Nullable Object known, @Nullable Object stored) {
		if (!(type instanceof ComponentType embedded)) {
			return type instanceof OneToOneType || isStored(type, known, stored);
		}
		EmbeddableMappingType mapping = embedded.getMappingModelPart().getEmbeddableTypeDescriptor();
		return !isOtherSubclass(embedded, known, stored) && allParts(embedded, known, stored,
				(i, one, other) -> !mapping.getAttributeMapping(i).getAttributeMetadata().isUpdatable()
						|| isStoredWhereWritten(embedded.getSubtypes()[i], one, other));
	}

	/** Return whether two reads of the same row can be recognized as equal. */
	boolean isRepeatable(Type type, @Nullable Object first, @Nullable Object second) {
		if (type instanceof ComponentType embedded) {
			return allParts(embedded, first, second,
					(i, one, other) -> isRepeatable(embedded.getSubtypes()[i], one, other));
		}
		if (type.isAssociationType()) {
			// Without an id, an entity cannot be recognized
			return second == null || type.isCollectionType() || isAbsent(second) || id(type, second) != null;
		}
		// A plain value can only differ because someone has written in between
		return isPlain(type) || isSame(type, first, second);
	}

	/** Return whether a type is one of the JDK's texts, numbers or times, or an enum. */
	static boolean isPlain(Type type) {
		return type instanceof BasicType<?> && BeanUtils.isSimpleValueType(type.getReturnedClass());
	}

	@SuppressWarnings("ReferenceEquality") // a new entity has no id yet
	private boolean matches(Type type, @Nullable Object known, @Nullable Object stored, boolean rounded) {
		if (known == stored || type.isCollectionType() || isAbsent(known) || isAbsent(stored)) {
			return true;
		}
		if (type instanceof ComponentType embedded) {
			return !isOtherSubclass(embedded, known, stored) && allParts(embedded, known, stored,
					(i, one, other) -> matches(embedded.getSubtypes()[i], one, other, rounded));
		}
		if (known == null || stored == null) {
			return false;
		}
		if (type.isAssociationType()) {
			EntityKey key = key(type, known);
			return key != null && key.equals(key(type, stored));
		}
		return !type.isDirty(known, stored, this.session) || (rounded && isRounded(known, stored))
				|| haveSameColumn(type, known, stored);
	}

	/** An embeddable without values is read as null. */
	private boolean allParts(ComponentType type, @Nullable Object one, @Nullable Object other, PartTest test) {
		@Nullable Object[] these = type.getPropertyValues(one, this.session);
		@Nullable Object[] those = type.getPropertyValues(other, this.session);
		return IntStream.range(0, type.getSubtypes().length).allMatch((i) -> test.holds(i, these[i], those[i]));
	}

	private static boolean isOtherSubclass(ComponentType type, @Nullable Object one, @Nullable Object other) {
		return one != null && other != null && !one.getClass().equals(other.getClass())
				&& type.getMappingModelPart().getEmbeddableTypeDescriptor().isPolymorphic();
	}

	/** The class of a converted value or of a JSON document may have no equals. */
	private boolean haveSameColumn(Type type, Object one, Object other) {
		try {
			if (type instanceof BasicType<?> basic && basic.getValueConverter() != null) {
				return Objects.deepEquals(basic.convertToRelationalValue(one), basic.convertToRelationalValue(other));
			}
			return Objects.deepEquals(type.disassemble(one, this.session, null),
					type.disassemble(other, this.session, null));
		}
		catch (RuntimeException ex) {
			return false; // a LOB, or a value that its converter refuses
		}
	}

	/** Return whether Hibernate uses a value as a placeholder. */
	static boolean isAbsent(@Nullable Object value) {
		return isUnfetched(value) || PropertyAccessStrategyBackRefImpl.UNKNOWN.equals(value);
	}

	static boolean isUnfetched(@Nullable Object value) {
		return LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(value);
	}

	private static boolean isRounded(Object known, Object stored) {
		if (known instanceof BigDecimal exact && stored instanceof BigDecimal column) {
			// With fewer digits, it could be another value in a column without a fixed
			// scale
			return column.scale() >= 2 && exact.setScale(column.scale(), RoundingMode.HALF_UP).compareTo(column) == 0;
		}
		Instant exact = instant(known);
		Instant column = instant(stored);
		return exact != null && column != null
				&& PRECISIONS.stream()
					.anyMatch((unit) -> column.get(ChronoField.NANO_OF_SECOND) % unit.toNanos() == 0
							&& Duration.between(exact, column).abs().compareTo(unit) < 0);
	}

	private static @Nullable Instant instant(Object value) {
		if (value instanceof LocalDateTime local) {
			return local.toInstant(ZoneOffset.UTC);
		}
		return (value instanceof Temporal time && time.isSupported(ChronoField.INSTANT_SECONDS)) ? Instant.from(time)
				: null;
	}

	/** Return a number that is equal for values that match. */
	int hash(Type type, @Nullable Object value) {
		Object id = (value != null && type.isEntityType()) ? id(type, value) : value;
		return (id instanceof String || id instanceof Long || id instanceof Integer || id instanceof UUID)
				? id.hashCode() : 0;
	}

	/**
	 * Return the counterpart, in this session, of a value from another one.
	 * @param owner the entity that gets the value, or {@code null} for an id
	 */
	@Nullable Object adopt(Type type, @Nullable Object value, @Nullable Object owner) {
		if (value == null || type instanceof BasicType<?>) {
			return value;
		}
		if (type.isCollectionType()) {
			// Assembling finds the owner's collection, which is refreshed by itself
			return type.assemble(type.disassemble(value, this.session, owner), this.session, owner);
		}
		if (type.isAssociationType()) {
			if (this.session.getPersistenceContextInternal().isEntryFor(value)) {
				return value;
			}
			EntityPersister target = persister(type, value);
			return this.session.internalLoad(target.getEntityName(),
					adopt(target.getIdentifierType(), id(type, value), null),
					owner != null && Hibernate.isInitialized(value), false);
		}
		return (type instanceof ComponentType embedded) ? adoptParts(embedded, value, owner) : value;
	}

	@SuppressWarnings("removal") // Hibernate 6.6 has no other setter
	private Object adoptParts(ComponentType type, Object value, @Nullable Object owner) {
		Object[] parts = type.getPropertyValues(value, this.session);
		Type[] types = type.getSubtypes();
		IntStream.range(0, types.length).forEach((i) -> parts[i] = adopt(types[i], parts[i], owner));
		Object copy = type.replacePropertyValues(type.deepCopy(value, this.session.getFactory()), parts, this.session);
		PropertyAccess parent = type.getMappingModelPart().getParentInjectionAttributePropertyAccess();
		if (parent != null) {
			parent.getSetter().set(copy, owner);
		}
		return copy;
	}

	/** Return the caller's object for an entity, if its session has loaded one. */
	@Nullable Object managed(Type type, @Nullable Object value) {
		EntityKey key = (value != null && type.isEntityType()) ? key(type, value) : null;
		return (key != null) ? this.session.getPersistenceContextInternal().getEntity(key) : null;
	}

	@Nullable EntityKey key(Type type, Object entity) {
		Object id = id(type, entity);
		return (id != null) ? this.session.generateEntityKey(id, persister(type, entity)) : null;
	}

	private @Nullable Object id(Type type, Object entity) {
		LazyInitializer proxy = HibernateProxy.extractLazyInitializer(entity);
		return (proxy != null) ? proxy.getInternalIdentifier()
				: persister(type, entity).getIdentifier(entity, this.session);
	}

	private EntityPersister persister(Type type, Object entity) {
		if (type instanceof EntityType association) {
			return association.getAssociatedEntityPersister(this.session.getFactory());
		}
		LazyInitializer proxy = HibernateProxy.extractLazyInitializer(entity);
		return this.session.getEntityPersister((proxy != null) ? proxy.getEntityName() : null, entity);
	}

	private interface PartTest {

		boolean holds(int index, @Nullable Object one, @Nullable Object other);

	}

}
