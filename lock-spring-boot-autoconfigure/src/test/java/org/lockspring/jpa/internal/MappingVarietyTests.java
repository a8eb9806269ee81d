package org.lockspring.jpa.internal;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

import javax.sql.DataSource;

import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.Lob;
import jakarta.persistence.MappedSuperclass;
import org.hibernate.annotations.Formula;
import org.hibernate.annotations.TenantId;
import org.hibernate.annotations.UpdateTimestamp;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

/** Identifiers and columns that the generated programs do not have. */
@Tag("extended")
@UsesServer("h2")
class MappingVarietyTests {

	@Test
	void pendingChangesSurviveAndStaleRowsAreRefreshed() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					HibernateJpaAutoConfiguration.class, TransactionAutoConfiguration.class,
					LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY,
					"spring.jpa.properties.hibernate.tenant_identifier_resolver=" + OneTenant.class.getName())
			.withBean(PersistenceManagedTypes.class,
					() -> PersistenceManagedTypes.of(Base.class.getName(), Embedding.class.getName(),
							Paired.class.getName(), Assorted.class.getName()))
			.run((context) -> {
				EntityManager entities = SharedEntityManagerCreator
					.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
				JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
				LockTemplate locks = context.getBean(LockTemplate.class);
				assertAll(Stream.of(new Embedding(), new Paired(), new Assorted())
					.map((entity) -> () -> context.getBean(TransactionTemplate.class).executeWithoutResult((status) -> {
						String table = entity.getClass().getSimpleName();
						entities.persist(entity);
						entities.flush();
						entity.amount = 1;
						locks.execute(table + 1, (lease) -> true);
						entities.flush();
						assertThat(jdbc.update("UPDATE " + table + " SET amount = 2 WHERE amount = 1")).as(table)
							.isOne();
						locks.execute(table + 2, (lease) -> assertThat(entity.amount).as(table).isEqualTo(2));
						assertThat(entity.tags).containsExactly("a");
					})));
			});
	}

	@MappedSuperclass
	static class Base {

		int amount;

		@ElementCollection
		Set<String> tags = new HashSet<>(Set.of("a"));

	}

	@Embeddable
	record Pair(int major, int minor) {
	}

	@Entity(name = "Embedding")
	static class Embedding extends Base {

		@EmbeddedId
		Pair id = new Pair(1, 2);

	}

	@Entity(name = "Paired")
	@IdClass(Pair.class)
	static class Paired extends Base {

		@Id
		int major = 1;

		@Id
		int minor = 2;

	}

	@Entity(name = "Assorted")
	static class Assorted extends Base {

		@Id
		@GeneratedValue
		UUID id;

		@TenantId
		String tenant;

		@Lob
		byte[] content = { 1 };

		@UpdateTimestamp
		Instant updated;

		@Formula("amount + 1")
		int successor;

		OffsetDateTime created = OffsetDateTime.parse("2026-01-01T00:00:00.123456789+02:00");

		BigDecimal price = new BigDecimal("1.5");

		@Column(columnDefinition = "CHAR(5)")
		String padded = "ab";

		@Column(precision = 5, scale = 1)
		BigDecimal rounded = new BigDecimal("1.26");

		@Column(insertable = false, columnDefinition = "INT DEFAULT 7")
		Integer defaulted;

		Pair release = new Pair(3, 4);

	}

	public static class OneTenant implements CurrentTenantIdentifierResolver<String> {

		@Override
		public String resolveCurrentTenantIdentifier() {
			return "one";
		}

		@Override
		public boolean validateExistingCurrentSessions() {
			return false;
		}

	}

}
