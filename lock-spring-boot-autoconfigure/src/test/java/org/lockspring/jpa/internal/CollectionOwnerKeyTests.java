package org.lockspring.jpa.internal;

import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.MappedSuperclass;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.type.SqlTypes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

/**
 * Collections that are read together find their rows, whatever the type of their owners'
 * key. A query that missed them would confirm an empty collection.
 */
@Tag("extended")
@UsesServer("postgresql")
class CollectionOwnerKeyTests {

	private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

	private static final List<IntFunction<Owner>> OWNERS = List.of(CharKey::new, LocalDateTimeKey::new,
			TimestampKey::new, InstantKey::new, DecimalKey::new, TextUuidKey::new);

	@Test
	void emptyCollectionGetsTheElementThatAnotherRequestHasAdded() {
		new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(HibernateJpaAutoConfiguration.class, TransactionAutoConfiguration.class,
							LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withBean(DataSource.class, PostgresServer::freshDatabase)
			.withPropertyValues(LongTtl.PROPERTY, "lock.efficiency.backend=memory", "lock.correctness.backend=memory",
					"spring.jpa.hibernate.ddl-auto=create-only",
					"spring.jpa.properties.hibernate.jdbc.time_zone=Pacific/Chatham")
			.withBean(PersistenceManagedTypes.class,
					() -> PersistenceManagedTypes.of(Stream
						.concat(Stream.of(Owner.class), OWNERS.stream().map((owner) -> owner.apply(0).getClass()))
						.map(Class::getName)
						.toArray(String[]::new)))
			.run((context) -> assertAll(OWNERS.stream().map((owner) -> () -> assertRefreshed(context, owner))));
	}

	private static void assertRefreshed(ApplicationContext context, IntFunction<Owner> owner) {
		EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
		EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
		TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
		String name = owner.apply(0).getClass().getSimpleName();
		String all = "FROM " + name + " ORDER BY id";
		transactions.executeWithoutResult((status) -> IntStream.range(0, 3).mapToObj(owner).forEach(entities::persist));
		transactions.executeWithoutResult((status) -> {
			List<Owner> loaded = entities.createQuery(all, Owner.class).getResultList();
			assertThat(loaded).map((each) -> each.tags.size()).containsExactly(0, 0, 0);
			try (EntityManager other = factory.createEntityManager()) {
				other.getTransaction().begin();
				other.createQuery(all, Owner.class).getResultList().get(1).tags.add("new");
				other.getTransaction().commit();
			}
			context.getBean(LockTemplate.class).execute(name, (lease) -> true);
			assertThat(loaded).map((each) -> each.tags.size()).as(name).containsExactly(0, 1, 0);
		});
	}

	@MappedSuperclass
	static class Owner {

		@ElementCollection
		Set<String> tags = new HashSet<>();

	}

	@Entity(name = "CharKey")
	static class CharKey extends Owner {

		@Id
		@JdbcTypeCode(SqlTypes.CHAR)
		@Column(length = 3)
		String id;

		CharKey() {
		}

		CharKey(int index) {
			this.id = List.of("EUR", "JPY", "USD").get(index);
		}

	}

	@Entity(name = "LocalDateTimeKey")
	static class LocalDateTimeKey extends Owner {

		@Id
		LocalDateTime id;

		LocalDateTimeKey() {
		}

		LocalDateTimeKey(int index) {
			this.id = LocalDateTime.of(2026, 1, 1 + index, 12, 0);
		}

	}

	@Entity(name = "TimestampKey")
	static class TimestampKey extends Owner {

		@Id
		Timestamp id;

		TimestampKey() {
		}

		TimestampKey(int index) {
			this.id = Timestamp.from(NOON.plusSeconds(index));
		}

	}

	@Entity(name = "InstantKey")
	static class InstantKey extends Owner {

		@Id
		Instant id;

		InstantKey() {
		}

		InstantKey(int index) {
			this.id = NOON.plusSeconds(index);
		}

	}

	@Entity(name = "DecimalKey")
	static class DecimalKey extends Owner {

		@Id
		BigDecimal id;

		DecimalKey() {
		}

		DecimalKey(int index) {
			this.id = BigDecimal.valueOf(101 + index, 2);
		}

	}

	@Entity(name = "TextUuidKey")
	static class TextUuidKey extends Owner {

		@Id
		@JdbcTypeCode(SqlTypes.CHAR)
		UUID id;

		TextUuidKey() {
		}

		TextUuidKey(int index) {
			this.id = new UUID(0, index);
		}

	}

}
