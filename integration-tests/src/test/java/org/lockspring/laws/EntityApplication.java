package org.lockspring.laws;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Session;
import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.carts.Carts;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.SenderLocks;
import org.lockspring.laws.EntityPrograms.Backend;
import org.lockspring.laws.EntityPrograms.Entry;
import org.lockspring.testing.RedisServer;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.persistence.autoconfigure.EntityScan;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.entry;

/** An application with the entities of {@link Carts}, on a dedicated database. */
record EntityApplication(ConfigurableApplicationContext context) implements AutoCloseable {

	private static final List<String> TABLES = Carts.ROWS.stream()
		.map((rows) -> rows.substring(0, rows.indexOf(' ')))
		.toList();

	static EntityApplication start(Database database, Backend backend, String... more) {
		return start(Beans.class, database, backend, more);
	}

	/** Start an application with other entities, whose rows {@link #reset} ignores. */
	static EntityApplication start(Class<?> beans, Database database, Backend backend, String... more) {
		List<String> properties = new ArrayList<>(database.create());
		properties.addAll(switch (backend) {
			case DISABLED -> List.of("lock.enabled=false");
			case REDIS -> List.of("lock.efficiency.backend=redis", "lock.correctness.backend=redis",
					"spring.data.redis.port=" + RedisServer.shared().port());
			case JDBC -> List.of("lock.efficiency.backend=jdbc", "lock.correctness.backend=jdbc");
			// The programs share one key, but each locks it in only one mode
			case TRANSACTION -> List.of("lock.efficiency.backend=memory", "lock.correctness.backend=transaction",
					"lock.intended.key-in-two-stores=cart");
		});
		return new EntityApplication(new SpringApplicationBuilder(beans).web(WebApplicationType.NONE)
			.properties("spring.jpa.hibernate.ddl-auto=create-only", "lock.wait-time=0s", "spring.main.banner-mode=off",
					"spring.data.jpa.repositories.enabled=false", "spring.data.redis.repositories.enabled=false",
					"spring.datasource.hikari.transaction-isolation=TRANSACTION_READ_COMMITTED",
					"spring.jpa.properties.hibernate.order_updates=true",
					"spring.jpa.properties.hibernate.cache.region.factory_class=org.lockspring.autoconfigure.LocalCache")
			.properties(properties.toArray(String[]::new))
			.properties(more)
			.run());
	}

	EntityManagerFactory factory() {
		return this.context.getBean(EntityManagerFactory.class);
	}

	JdbcTemplate jdbc() {
		return this.context.getBean(JdbcTemplate.class);
	}

	Methods methods() {
		return this.context.getBean(Methods.class);
	}

	/** Return the persistence context of the thread, or null. */
	Session session() {
		return (TransactionSynchronizationManager.getResource(factory()) instanceof EntityManagerHolder holder)
				? holder.getEntityManager().unwrap(Session.class) : null;
	}

	/** Bind a persistence context to the thread, as open-in-view does. */
	void inView(Runnable request) {
		try (EntityManager entities = factory().createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory(), new EntityManagerHolder(entities));
			request.run();
		}
		finally {
			TransactionSynchronizationManager.unbindResource(factory());
		}
	}

	LockTemplate locks() {
		return this.context.getBean(LockTemplate.class);
	}

	void lock(Entry entry, LockMode mode, Runnable body) {
		LockRequest request = LockRequest.of("cart").withMode(mode);
		LockCallback<Boolean, RuntimeException> callback = (lease) -> {
			body.run();
			return true;
		};
		switch (entry) {
			case ANNOTATION -> throw new AssertionError("The method takes the lock");
			case TEMPLATE -> locks().execute(request, callback);
			case REGISTRY -> {
				Lock lock = this.context.getBean(LockRegistry.class).obtain(request);
				lock.lock();
				try (CurrentLock.Scope unlocking = lock::unlock) {
					body.run();
				}
			}
			case WITH, SENDER -> {
				// On this thread, the acquisition itself would refresh the entities
				try (LockLease lease = CompletableFuture
					.supplyAsync(() -> locks().acquireDetached(request), (task) -> new Thread(task).start())
					.join()) {
					if (entry == Entry.WITH) {
						CurrentLock.with(lease, () -> callback.doWithLock(lease));
					}
					else {
						this.context.getBean(SenderLocks.class)
							.execute(FencingTokenHeader.of(List.of(lease)), "cart", callback);
					}
				}
			}
		}
	}

	void revoke() {
		locks().locks()
			.stream()
			.filter((lock) -> lock.owner() != null)
			.forEach((lock) -> locks().revoke("cart", lock.owner(), "revoked by the program"));
	}

	void reset() {
		reset(List.of());
	}

	void reset(List<String> furtherRows) {
		List<String> statements = new ArrayList<>();
		TABLES.forEach((table) -> statements.add(0, "DELETE FROM " + table));
		Carts.ROWS.forEach((rows) -> statements.add("INSERT INTO " + rows));
		furtherRows.forEach((rows) -> statements.add("INSERT INTO " + rows));
		methods().required(() -> jdbc().batchUpdate(statements.toArray(String[]::new)));
		factory().getCache().evictAll();
	}

	List<String> rows() {
		return TABLES.stream()
			.flatMap((table) -> jdbc().queryForList("SELECT * FROM " + table).stream().map((row) -> table + row))
			.sorted()
			.toList();
	}

	@Override
	public void close() {
		this.context.close();
	}

	@EnableAutoConfiguration
	@EntityScan(basePackageClasses = Carts.class)
	@Import(Methods.class)
	static class Beans {

	}

	static class Methods {

		@Transactional
		public void required(Runnable body) {
			body.run();
		}

		@Transactional(isolation = Isolation.READ_UNCOMMITTED)
		public void readUncommitted(Runnable body) {
			body.run();
		}

		@Transactional(isolation = Isolation.REPEATABLE_READ)
		public void repeatableRead(Runnable body) {
			body.run();
		}

		@Transactional(isolation = Isolation.SERIALIZABLE)
		public void serializable(Runnable body) {
			body.run();
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void requiresNew(Runnable body) {
			body.run();
		}

		@DistributedLock("cart")
		public void efficiency(Runnable body) {
			body.run();
		}

		@Transactional
		@DistributedLock("cart")
		public void efficiencyRequired(Runnable body) {
			body.run();
		}

		@DistributedLock(key = "cart", mode = LockMode.CORRECTNESS)
		public void correctness(Runnable body) {
			body.run();
		}

		@Transactional
		@DistributedLock(key = "cart", mode = LockMode.CORRECTNESS)
		public void correctnessRequired(Runnable body) {
			body.run();
		}

		@DistributedLock("unrelated")
		public void unrelated() {
		}

	}

}
