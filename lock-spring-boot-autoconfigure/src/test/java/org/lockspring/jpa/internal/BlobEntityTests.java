package org.lockspring.jpa.internal;

import java.sql.Blob;
import java.util.Map;
import java.util.function.Consumer;

import javax.sql.DataSource;
import javax.sql.rowset.serial.SerialBlob;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingSupplier;

/** A request has read an entity before its lock, and a rival has replaced the Blob. */
@Tag("extended")
@UsesServer("h2")
class BlobEntityTests {

	private EntityManagerFactory factory;

	private EntityManager entities;

	private JdbcTemplate jdbc;

	private LockTemplate locks;

	private TransactionTemplate transactions;

	@Test
	void savingTheEntityIsRefusedInEitherMode() {
		new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(DataSourceAutoConfiguration.class, HibernateJpaAutoConfiguration.class,
							TransactionAutoConfiguration.class, TransactionManagerCustomizationAutoConfiguration.class,
							LockAutoConfiguration.class, LockFencingAutoConfiguration.class))
			.withPropertyValues(LongTtl.PROPERTY, "lock.efficiency.backend=memory", "lock.correctness.backend=memory")
			.withBean(PersistenceManagedTypes.class, () -> PersistenceManagedTypes.of(Scan.class.getName()))
			.run((context) -> {
				this.factory = context.getBean(EntityManagerFactory.class);
				this.entities = SharedEntityManagerCreator.createSharedEntityManager(this.factory);
				this.jdbc = new JdbcTemplate(context.getBean(DataSource.class));
				this.locks = context.getBean(LockTemplate.class);
				this.transactions = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
				this.transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
				SoftAssertions.assertSoftly((softly) -> {
					for (LockMode mode : LockMode.values()) {
						check(softly, LockRequest.of("scan").withMode(mode));
					}
				});
			});
	}

	private void check(SoftAssertions softly, LockRequest request) {
		Map<String, Consumer<Scan>> saves = Map.of("another attribute",
				(scan) -> locked(request, () -> inTransaction(() -> scan.views++)), "the Blob",
				(scan) -> locked(request, () -> inTransaction(() -> scan.content = blob())), "after the lock",
				(scan) -> inTransaction(() -> locked(request, () -> scan.views++)), "in another persistence context",
				(scan) -> inTransaction(() -> locked(request, () -> inTransaction(() -> {
					scan.views++;
					this.entities.merge(scan);
				}))));
		saves.forEach((name, save) -> softly
			.assertThat(
					request((scan) -> softly.assertThatThrownBy(() -> save.accept(scan), "%s, %s", request.mode(), name)
						.isInstanceOf(InvalidLockDefinitionException.class)
						.hasMessageContainingAll("Scan", "'content'", "@Version")))
			.as("%s, %s", request.mode(), name)
			.containsExactly(2));
		softly.assertThat(request((scan) -> locked(request, () -> inTransaction(() -> {
			this.entities.refresh(scan);
			scan.views++;
		})))).as("with the remedy").containsExactly(2);
	}

	/** Return the stored bytes after the request. */
	private byte[] request(Consumer<Scan> work) {
		this.jdbc.update("MERGE INTO scan (id, views, content) VALUES (1, 0, X'01')");
		try (EntityManager opened = this.factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(opened));
			Scan scan = opened.find(Scan.class, 1);
			this.jdbc.update("UPDATE scan SET content = X'02'");
			work.accept(scan);
		}
		finally {
			TransactionSynchronizationManager.unbindResource(this.factory);
		}
		return this.jdbc.queryForObject("SELECT content FROM scan", byte[].class);
	}

	private static Blob blob() {
		return ThrowingSupplier.of(() -> new SerialBlob(new byte[] { 3 })).get();
	}

	private void locked(LockRequest request, Runnable work) {
		this.locks.execute(request, (lease) -> {
			work.run();
			return true;
		});
	}

	private void inTransaction(Runnable work) {
		this.transactions.executeWithoutResult((status) -> work.run());
	}

	@Entity(name = "Scan")
	static class Scan {

		@Id
		int id;

		int views;

		Blob content;

	}

}
