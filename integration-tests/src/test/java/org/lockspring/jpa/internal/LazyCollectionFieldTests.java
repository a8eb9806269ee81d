package org.lockspring.jpa.internal;

import java.util.UUID;

import org.hibernate.SessionFactory;
import org.hibernate.boot.MetadataSources;
import org.hibernate.boot.registry.StandardServiceRegistryBuilder;
import org.hibernate.event.spi.EventSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.internal.report.Reporter;
import org.lockspring.mappings.Kind;
import org.lockspring.mappings.Sample;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** Enhancement can leave a collection's field null. Spring has no property for that. */
@Tag("extended")
@UsesServer("h2")
class LazyCollectionFieldTests {

	@Test
	void missingFieldIsNotAnEmptyCollection() {
		Sample sample = Kind.LAZY_ATTRIBUTES.instantiate();
		try (SessionFactory factory = new MetadataSources(new StandardServiceRegistryBuilder()
			.applySetting("hibernate.connection.url", "jdbc:h2:mem:" + UUID.randomUUID())
			.applySetting("hibernate.hbm2ddl.auto", "create-only")
			.build()).addAnnotatedClass(sample.getClass())
			.buildMetadata()
			.getSessionFactoryBuilder()
			.applyCollectionsInDefaultFetchGroup(false)
			.build()) {
			factory.inTransaction((session) -> sample.create(session, 1));
			factory.inTransaction((session) -> {
				Sample found = sample.find(session, 1);
				assertThat(found.describe()).isEqualTo("1 [new]");
				session.createNativeMutationQuery("INSERT INTO enhanced_tags (enhanced_id, tags) VALUES (1, 'sale')")
					.executeUpdate();
				new ManagedEntities((EventSource) session,
						new EntityReports("a", LockMode.EFFICIENCY, "", new Reporter()))
					.refresh();
				assertThat(found.describe()).isEqualTo("1 [new, sale]");
			});
		}
	}

}
