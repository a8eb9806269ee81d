package org.lockspring.jpa.internal;

import java.util.List;
import java.util.function.Consumer;

import javax.sql.DataSource;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.Version;
import org.hibernate.Interceptor;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.type.Type;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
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
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * An interceptor keeps a prefix in the column {@code secret}, and a listener changes
 * nothing. Each request has read its entity before the lock.
 */
@Tag("extended")
@UsesServer("h2")
class InterceptedEntityTests {

	private EntityManagerFactory factory;

	private EntityManager entities;

	private JdbcTemplate jdbc;

	private LockTemplate locks;

	private TransactionTemplate transactions;

	@ParameterizedTest
	@ValueSource(strings = { "memory", "transaction" })
	void onlyAChangeOfAnInterceptedColumnLeavesAnEntityAlone(String backend) {
		new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(DataSourceAutoConfiguration.class, HibernateJpaAutoConfiguration.class,
							TransactionAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
							LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY, "lock.on-mistake=fail", "lock.efficiency.backend=memory",
					"lock.correctness.backend=" + backend,
					"spring.jpa.properties.hibernate.session_factory.interceptor=" + Encoding.class.getName())
			.withBean(PersistenceManagedTypes.class,
					() -> PersistenceManagedTypes.of(Row.class.getName(), Purse.class.getName(), Safe.class.getName()))
			.run((context) -> {
				this.factory = context.getBean(EntityManagerFactory.class);
				this.factory.unwrap(SessionFactoryImplementor.class)
					.getServiceRegistry()
					.requireService(EventListenerRegistry.class)
					.appendListeners(EventType.POST_LOAD, (event) -> {
					});
				this.jdbc = new JdbcTemplate(context.getBean(DataSource.class));
				this.locks = context.getBean(LockTemplate.class);
				this.transactions = context.getBean(TransactionTemplate.class);
				otherColumnsAreRefreshed();
				updateOfAnEntityThatIsLeftAloneFails();
				entityThatIsLeftAloneCanBeReadOrReloaded();
				versionDecidesAboutAnEntityThatIsLeftAlone();
			});
	}

	private void otherColumnsAreRefreshed() {
		assertThat(request(Purse.class, null, "balance = 110", this::deposit)).isEqualTo("111 null");
		assertThat(request(Purse.class, "~a", "balance = 110", this::deposit)).isEqualTo("111 ~a");
		assertThat(request(Purse.class, "~a", "balance = 100", this::deposit)).isEqualTo("101 ~a");
	}

	private void updateOfAnEntityThatIsLeftAloneFails() {
		List<Consumer<Row>> updates = List.of(this::deposit, (purse) -> locked(() -> {
			purse.balance++;
			this.entities.flush();
		}), (purse) -> locked(() -> {
			purse.balance++;
			this.entities.createQuery("SELECT count(*) FROM Purse").getSingleResult();
		}), (purse) -> this.transactions.executeWithoutResult((outer) -> deposit(purse)));
		for (Consumer<Row> update : updates) {
			assertThat(request(Purse.class, "~a", "secret = '~b'",
					(purse) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
						.isThrownBy(() -> update.accept(purse))
						.withMessageContainingAll("updates", "Purse", Encoding.class.getName(), "@Version",
								"lock.intended.unverified-entity")))
				.isEqualTo("100 ~b");
		}
	}

	private void entityThatIsLeftAloneCanBeReadOrReloaded() {
		assertThat(request(Purse.class, "~a", "secret = '~b'",
				(purse) -> locked(() -> assertThat(purse.secret).isEqualTo("a"))))
			.isEqualTo("100 ~b");
		assertThat(request(Purse.class, "~a", "secret = '~b'", (purse) -> locked(() -> {
			this.entities.refresh(purse);
			purse.balance++;
		}))).isEqualTo("101 ~b");
	}

	private void versionDecidesAboutAnEntityThatIsLeftAlone() {
		assertThat(request(Safe.class, "~a", "secret = '~b', version = 1",
				(safe) -> assertThatExceptionOfType(OptimisticLockingFailureException.class)
					.isThrownBy(() -> deposit(safe))
					.withMessageContainingAll("Safe", "its version has changed", Encoding.class.getName())))
			.isEqualTo("100 ~b");
	}

	/** Read a new row, let a rival change it, do the work, and return the row. */
	private String request(Class<? extends Row> type, String secret, String rival, Consumer<Row> work) {
		String table = type.getSimpleName();
		this.jdbc.update("DELETE FROM " + table);
		this.jdbc.update((type == Safe.class) ? "INSERT INTO safe (id, balance, secret, version) VALUES (1, 100, ?, 0)"
				: "INSERT INTO purse (id, balance, secret) VALUES (1, 100, ?)", secret);
		try (EntityManager opened = this.factory.createEntityManager()) {
			this.entities = opened;
			TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(opened));
			Row row = opened.find(type, 1);
			this.jdbc.update("UPDATE " + table + " SET " + rival);
			work.accept(row);
		}
		finally {
			TransactionSynchronizationManager.unbindResource(this.factory);
		}
		return this.jdbc.queryForObject("SELECT balance, secret FROM " + table,
				(row, number) -> row.getInt(1) + " " + row.getString(2));
	}

	private void deposit(Row row) {
		locked(() -> row.balance++);
	}

	private void locked(Runnable work) {
		this.locks.execute(LockRequest.of("row").withMode(LockMode.CORRECTNESS), (lease) -> {
			this.transactions.executeWithoutResult((status) -> work.run());
			return true;
		});
	}

	@MappedSuperclass
	static class Row {

		@Id
		int id;

		int balance;

		String secret;

	}

	@Entity(name = "Purse")
	static class Purse extends Row {

	}

	@Entity(name = "Safe")
	static class Safe extends Row {

		@Version
		int version;

	}

	public static class Encoding implements Interceptor {

		@Override
		public boolean onLoad(Object entity, Object id, Object[] state, String[] names, Type[] types) {
			int secret = List.of(names).indexOf("secret");
			state[secret] = (state[secret] instanceof String text) ? text.substring(1) : null;
			return true;
		}

		@Override
		public boolean onFlushDirty(Object entity, Object id, Object[] state, Object[] old, String[] names,
				Type[] types) {
			int secret = List.of(names).indexOf("secret");
			state[secret] = (state[secret] instanceof String text) ? "~" + text : null;
			return true;
		}

	}

}
