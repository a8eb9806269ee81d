package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

import javax.sql.DataSource;

import jakarta.persistence.CascadeType;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderColumn;
import org.hibernate.annotations.BatchSize;
import org.hibernate.annotations.Filter;
import org.hibernate.annotations.FilterDef;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.annotations.SQLSelect;
import org.hibernate.cfg.AvailableSettings;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LockMistakes;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An application whose shelves have collections of every kind, and that counts queries.
 */
final class Catalog implements AutoCloseable {

	private static final ThreadLocal<List<String>> queries = ThreadLocal.withInitial(ArrayList::new);

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	final LockTemplate locks;

	final EntityManager entities;

	final JdbcTemplate jdbc;

	Catalog(int shelves, LeaseParticipant participant) {
		TestPropertyValues
			.of("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID(), "lock.efficiency.backend=memory",
					"lock.correctness.backend=memory", "lock.namespace=catalog", "lock.on-mistake=fail",
					"lock.intended.lock-inside-transaction=*", "lock.intended.unused-token=*", LongTtl.PROPERTY,
					"spring.jpa.properties." + AvailableSettings.STATEMENT_INSPECTOR + "=" + Recorder.class.getName())
			.applyTo(this.context);
		this.context.registerBean(PersistenceManagedTypes.class, () -> PersistenceManagedTypes
			.of(Stream.of(Shelf.class, Book.class, Topic.class).map(Class::getName).toArray(String[]::new)));
		this.context.registerBean("participant", LeaseParticipant.class, () -> participant);
		this.context.register(Configurations
			.getClasses(AutoConfigurations.of(DataSourceAutoConfiguration.class, HibernateJpaAutoConfiguration.class,
					TransactionAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
					LockAutoConfiguration.class, LockFencingAutoConfiguration.class)));
		this.context.refresh();
		this.locks = this.context.getBean(LockTemplate.class);
		this.entities = SharedEntityManagerCreator
			.createSharedEntityManager(this.context.getBean(EntityManagerFactory.class));
		this.jdbc = new JdbcTemplate(this.context.getBean(DataSource.class));
		inTransaction(() -> {
			for (int id = 0; id < shelves; id++) {
				this.entities.persist(Shelf.filled(id));
			}
		});
	}

	List<Shelf> shelves(int count) {
		return this.entities.createQuery("FROM Shelf WHERE id < " + count + " ORDER BY id", Shelf.class)
			.getResultList();
	}

	void inTransaction(Runnable work) {
		this.context.getBean(TransactionTemplate.class).executeWithoutResult((status) -> work.run());
	}

	/** Run code as a web request with open-in-view. */
	void inView(Runnable handler) {
		EntityManagerFactory factory = this.context.getBean(EntityManagerFactory.class);
		try (EntityManager request = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(request));
			handler.run();
		}
		finally {
			TransactionSynchronizationManager.unbindResource(factory);
		}
	}

	/** Return the statements that Hibernate sends for some work. */
	List<String> queries(Runnable work) {
		queries.get().clear();
		work.run();
		return List.copyOf(queries.get());
	}

	/** Return the reports with an id. */
	List<String> reports(String id) {
		return LockMistakes.of(this.context)
			.listWithSuspected()
			.stream()
			.map((mistake) -> mistake.statement() + ". " + mistake.remedy())
			.filter((text) -> text.contains("lock.intended." + id))
			.toList();
	}

	@Override
	public void close() {
		this.context.close();
	}

	public static class Recorder implements StatementInspector {

		@Override
		public String inspect(String sql) {
			queries.get().add(sql);
			return sql;
		}

	}

	@Entity(name = "Shelf")
	@FilterDef(name = "visible", autoEnabled = true)
	static class Shelf {

		@Id
		int id;

		int visits;

		@OneToMany(mappedBy = "shelf", cascade = CascadeType.ALL)
		List<Book> books = new ArrayList<>();

		@ManyToMany(cascade = CascadeType.ALL)
		Set<Topic> topics = new HashSet<>();

		@ElementCollection
		@OrderColumn
		List<String> steps = new ArrayList<>(List.of("a", "b"));

		@ElementCollection
		Map<String, Integer> stock = new HashMap<>(Map.of("a", 1));

		@ElementCollection
		@BatchSize(size = 2)
		Set<String> batched = new HashSet<>(Set.of("a"));

		@ElementCollection
		@SQLRestriction("restricted <> 'hidden'")
		Set<String> restricted = new HashSet<>(Set.of("a", "hidden"));

		@ElementCollection
		@Filter(name = "visible", condition = "filtered <> 'hidden'")
		Set<String> filtered = new HashSet<>(Set.of("a", "hidden"));

		/** Its loader ignores the join column. */
		@OneToMany
		@JoinColumn(name = "featured_by")
		@SQLSelect(sql = "SELECT * FROM topic WHERE id = ? AND featured = true")
		Set<Topic> featured = new HashSet<>();

		static Shelf filled(int id) {
			Shelf shelf = new Shelf();
			shelf.id = id;
			Book book = new Book();
			book.id = id;
			book.shelf = shelf;
			shelf.books.add(book);
			Topic topic = new Topic();
			topic.id = id;
			shelf.topics.add(topic);
			return shelf;
		}

	}

	@Entity(name = "Book")
	static class Book {

		@Id
		int id;

		/** Eager, which is the default. */
		@ManyToOne
		Shelf shelf;

	}

	@Entity(name = "Topic")
	static class Topic {

		@Id
		int id;

		boolean featured;

	}

}
