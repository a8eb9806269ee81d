package org.lockspring.jpa;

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
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.event.spi.EventSource;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.proxy.HibernateProxy;
import org.hibernate.proxy.LazyInitializer;
import org.hibernate.type.BasicType;
import org.hibernate.type.CompositeType;
import org.hibernate.type.EntityType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * Compares attribute values as the database stores them, without loading lazy state.
 *
 * @param session the caller's session
 */
record StoredValues(EventSource session) {

	/** Comparing these would consume their streams. */
	private static final Set<String> LOCATORS = Set.of("java.sql.Blob", "java.sql.Clob", "java.sql.NClob");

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

	@SuppressWarnings("ReferenceEquality") // a new entity has no id yet
	private boolean matches(Type type, @Nullable Object known, @Nullable Object stored, boolean rounded) {
		if (known == stored || type.isCollectionType() || isUnfetched(known) || isUnfetched(stored)) {
			return true;
		}
		if (type instanceof CompositeType embedded && !type.isAnyType()) {
			// An embeddable without values is read as null
			Type[] types = embedded.getSubtypes();
			return IntStream.range(0, types.length)
				.allMatch((i) -> matches(types[i], part(embedded, known, i), part(embedded, stored, i), rounded));
		}
		if (known == null || stored == null) {
			return false;
		}
		if (type instanceof EntityType association) {
			Object id = id(association, known);
			Object other = id(association, stored);
			return id != null && other != null
					&& persister(association).getIdentifierType().isEqual(id, other, this.session.getFactory());
		}
		if (LOCATORS.contains(type.getReturnedClassName()) || !type.isDirty(known, stored, this.session)) {
			return true;
		}
		// The class of a converted value or of a JSON document may have no equals
		return (rounded && isRounded(known, stored)) || (type instanceof BasicType<?> && Objects
			.deepEquals(type.disassemble(known, this.session, null), type.disassemble(stored, this.session, null)));
	}

	static boolean isUnfetched(@Nullable Object value) {
		return LazyPropertyInitializer.UNFETCHED_PROPERTY.equals(value);
	}

	private @Nullable Object part(CompositeType type, @Nullable Object value, int index) {
		return (value != null) ? type.getPropertyValue(value, index, this.session) : null;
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
		Object id = (value != null && type instanceof EntityType association) ? id(association, value) : value;
		return (id instanceof String || id instanceof Long || id instanceof Integer || id instanceof UUID)
				? id.hashCode() : 0;
	}

	/**
	 * Return the counterpart, in the caller's session, of a value from another session.
	 */
	@Nullable Object adopt(Type type, @Nullable Object stored, Object owner) {
		if (stored == null) {
			return null;
		}
		if (type instanceof EntityType association) {
			return this.session.internalLoad(association.getAssociatedEntityName(), id(association, stored),
					Hibernate.isInitialized(stored), false);
		}
		return type.assemble(type.disassemble(stored, this.session, owner), this.session, owner);
	}

	/** Return the caller's object for an entity, if its session has loaded one. */
	@Nullable Object managed(Type type, @Nullable Object value) {
		return (value != null && type instanceof EntityType association) ? this.session.getPersistenceContextInternal()
			.getEntity(this.session.generateEntityKey(id(association, value), persister(association))) : null;
	}

	private @Nullable Object id(EntityType type, Object entity) {
		LazyInitializer proxy = HibernateProxy.extractLazyInitializer(entity);
		return (proxy != null) ? proxy.getInternalIdentifier() : persister(type).getIdentifier(entity, this.session);
	}

	private EntityPersister persister(EntityType type) {
		return type.getAssociatedEntityPersister(this.session.getFactory());
	}

}
