package org.lockspring.benchmarks;

import java.util.function.LongConsumer;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Gives each job one persistence context, as {@code OpenEntityManagerInViewInterceptor}
 * does for a web request.
 */
final class OpenInView {

	private final EntityManagerFactory factory;

	OpenInView(EntityManagerFactory factory) {
		this.factory = factory;
	}

	LongConsumer around(LongConsumer handler) {
		return (id) -> {
			try (EntityManager entities = this.factory.createEntityManager()) {
				TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(entities));
				try {
					handler.accept(id);
				}
				finally {
					TransactionSynchronizationManager.unbindResource(this.factory);
				}
			}
		};
	}

}
