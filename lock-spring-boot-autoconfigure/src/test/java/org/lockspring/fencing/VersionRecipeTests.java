package org.lockspring.fencing;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.RollbackException;
import jakarta.persistence.Version;
import org.hibernate.jpa.HibernatePersistenceProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;

/** The recipe for {@code @Version} in docs/guide/other-resources.md. */
@Tag("slow")
@UsesServer("h2")
class VersionRecipeTests extends GuardedResourceContract {

	private static LocalContainerEntityManagerFactoryBean bean;

	private static EntityManagerFactory factory;

	private long documents;

	@BeforeAll
	static void start() {
		bean = new LocalContainerEntityManagerFactoryBean();
		bean.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"));
		bean.setPersistenceProviderClass(HibernatePersistenceProvider.class);
		bean.setPersistenceUnitName("versions");
		bean.setManagedTypes(PersistenceManagedTypes.of(Document.class.getName()));
		bean.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create"));
		bean.afterPropertiesSet();
		factory = bean.getObject();
	}

	@AfterAll
	static void stop() {
		bean.destroy();
	}

	private static <T> T inTransaction(EntityManager entityManager, Function<EntityManager, T> work) {
		entityManager.getTransaction().begin();
		T result = work.apply(entityManager);
		entityManager.getTransaction().commit();
		return result;
	}

	@Override
	protected Resource create() {
		Document created = new Document();
		created.id = ++this.documents + System.nanoTime();
		try (EntityManager entityManager = factory.createEntityManager()) {
			inTransaction(entityManager, (current) -> {
				current.persist(created);
				return null;
			});
		}
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				return new Holder(created.id, token).requests();
			}

			@Override
			public long number() {
				try (EntityManager entityManager = factory.createEntityManager()) {
					return entityManager.find(Document.class, created.id).number;
				}
			}

		};
	}

	private static final class Holder {

		private final EntityManager entityManager = factory.createEntityManager();

		private final long id;

		private final FencingToken token;

		private Document document;

		Holder(long id, FencingToken token) {
			this.id = id;
			this.token = token;
		}

		List<Runnable> requests() {
			return List.of(() -> require(
					inTransaction(this.entityManager, (current) -> claim(current, this.id, this.token.value())) > 0),
					() -> {
						this.document = this.entityManager.find(Document.class, this.id);
						require(this.document.fence == this.token.value());
					}, this::write);
		}

		private static int claim(EntityManager entityManager, long id, long token) {
			int claimed = entityManager.createQuery(
					"UPDATE Document d SET d.fence = :token, d.version = d.version + 1 WHERE d.id = :id AND d.fence <= :token")
				.setParameter("token", token)
				.setParameter("id", id)
				.executeUpdate();
			return claimed;
		}

		private void write() {
			try {
				inTransaction(this.entityManager, (current) -> this.document.number++);
			}
			catch (RollbackException ex) {
				require(false);
			}
		}

		private void require(boolean accepted) {
			if (!accepted) {
				this.entityManager.close();
				throw new StaleFencingTokenException("document " + this.id, this.token, this.token,
						"another holder has claimed it");
			}
		}

	}

	@Entity(name = "Document")
	static class Document {

		@Id
		private long id;

		@Version
		private long version;

		private long fence;

		private long number;

	}

}
