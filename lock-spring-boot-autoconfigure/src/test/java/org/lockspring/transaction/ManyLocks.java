package org.lockspring.transaction;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.Repetitions;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application that uses many locks in one transaction. */
final class ManyLocks implements AutoCloseable {

	static final int MAX_LOCKS = Repetitions.count(600, 1500);

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private final LockTemplate locks;

	private final boolean jpa;

	private final boolean transactionLocks;

	private int runs;

	ManyLocks(Client.Manager manager, String correctnessBackend) {
		this.jpa = manager == Client.Manager.JPA;
		this.transactionLocks = correctnessBackend.equals("transaction");
		TestPropertyValues
			.of("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID(), "lock.efficiency.backend=memory",
					"lock.correctness.backend=" + correctnessBackend, "lock.namespace=many", LongTtl.PROPERTY)
			.applyTo(this.context);
		this.context.registerBean(PersistenceManagedTypes.class,
				() -> PersistenceManagedTypes.of(Article.class.getName(), Post.class.getName()));
		this.context.register(Configurations.getClasses(AutoConfigurations.of(DataSourceAutoConfiguration.class,
				this.jpa ? HibernateJpaAutoConfiguration.class : DataSourceTransactionManagerAutoConfiguration.class,
				TransactionAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
				LockAutoConfiguration.class, LockFencingAutoConfiguration.class)));
		this.context.refresh();
		this.locks = this.context.getBean(LockTemplate.class);
		if (this.jpa) {
			inTransaction(() -> entities().persist(new Article()));
			inTransaction(() -> IntStream.range(0, MAX_LOCKS).forEach((id) -> {
				Post post = new Post();
				post.id = id;
				entities().persist(post);
			}));
		}
	}

	/** Use a number of locks whose keys are new. */
	void run(Shape shape, LockMode mode, int count) {
		String prefix = "run-" + this.runs++ + ":";
		List<LockRequest> all = IntStream.range(0, count)
			.mapToObj((i) -> LockRequest.of(prefix + i).withMode(mode))
			.toList();
		switch (shape) {
			case LOOP -> inTransaction(() -> all.forEach(this::lock));
			case LOOP_TWICE -> inTransaction(() -> {
				all.forEach(this::lock);
				all.forEach(this::lock);
			});
			case LOOP_WITH_AN_ENTITY -> inTransaction(() -> {
				entities().find(Article.class, 0L);
				all.forEach(this::lock);
			});
			case LOOP_WITH_CALLBACKS -> inTransaction(() -> all.forEach((request) -> {
				lock(request);
				afterCommit(() -> {
				});
			}));
			case LOOP_AGAIN_AFTER_THE_COMMIT -> inTransaction(() -> all.forEach((request) -> {
				lock(request);
				afterCommit(() -> lock(request));
			}));
			case LOOP_OF_NEW_TRANSACTIONS -> loop(all, TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			case LOOP_OF_SAVEPOINTS -> loop(all, TransactionDefinition.PROPAGATION_NESTED);
			case ALL_INSIDE -> inTransaction(() -> this.locks.executeAll(all, (lease) -> true));
			case ALL_AROUND -> lock(all, () -> inTransaction(() -> {
			}));
			case ALL_AFTER_THEIR_ENTITIES -> inView(count, () -> lock(all, () -> inTransaction(() -> {
			})));
			case ALL_INSIDE_AFTER_THEIR_ENTITIES ->
				inView(count, () -> inTransaction(() -> this.locks.executeAll(all, (lease) -> true)));
			case ALL_AROUND_A_LOOP -> lock(all, () -> inTransaction(() -> all.forEach(this::lock)));
		}
	}

	/** Run code in a web request that has loaded some entities. */
	private void inView(int loaded, Runnable handler) {
		EntityManagerFactory factory = this.context.getBean(EntityManagerFactory.class);
		try (EntityManager request = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(request));
			request.createQuery("FROM post p JOIN FETCH p.tags WHERE p.id < " + loaded, Post.class).getResultList();
			handler.run();
		}
		finally {
			TransactionSynchronizationManager.unbindResource(factory);
		}
	}

	private void loop(List<LockRequest> all, int propagation) {
		TransactionTemplate inner = transaction();
		inner.setPropagationBehavior(propagation);
		inTransaction(() -> all
			.forEach((request) -> this.locks.execute(request, (lease) -> inner.execute((status) -> true))));
	}

	private void lock(LockRequest request) {
		this.locks.execute(request, (lease) -> true);
	}

	private void lock(List<LockRequest> requests, Runnable body) {
		this.locks.executeAll(requests, (lease) -> {
			body.run();
			return true;
		});
	}

	private void inTransaction(Runnable body) {
		transaction().executeWithoutResult((status) -> body.run());
	}

	private TransactionTemplate transaction() {
		return new TransactionTemplate(this.context.getBean(PlatformTransactionManager.class));
	}

	private EntityManager entities() {
		return SharedEntityManagerCreator.createSharedEntityManager(this.context.getBean(EntityManagerFactory.class));
	}

	private static void afterCommit(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				callback.run();
			}

		});
	}

	/** Return whether a shape is possible, and would be linear without its locks. */
	boolean supports(Shape shape) {
		return switch (shape) {
			case LOOP_OF_SAVEPOINTS -> !this.jpa;
			case LOOP_WITH_AN_ENTITY, ALL_AFTER_THEIR_ENTITIES, ALL_INSIDE_AFTER_THEIR_ENTITIES -> this.jpa;
			// Each lock begins a transaction, for which Spring suspends all callbacks
			case LOOP_AGAIN_AFTER_THE_COMMIT -> !this.transactionLocks;
			default -> true;
		};
	}

	@Override
	public void close() {
		this.context.close();
	}

	enum Shape {

		LOOP, LOOP_TWICE, LOOP_WITH_AN_ENTITY, LOOP_WITH_CALLBACKS, LOOP_AGAIN_AFTER_THE_COMMIT,
		LOOP_OF_NEW_TRANSACTIONS, LOOP_OF_SAVEPOINTS, ALL_INSIDE, ALL_AROUND, ALL_AROUND_A_LOOP,
		ALL_AFTER_THEIR_ENTITIES, ALL_INSIDE_AFTER_THEIR_ENTITIES

	}

	@Entity(name = "post")
	static class Post {

		@Id
		long id;

		@ElementCollection
		Set<String> tags = new HashSet<>(Set.of("new"));

	}

	@Entity(name = "article")
	static class Article {

		@Id
		long id;

		String title = "";

	}

}
