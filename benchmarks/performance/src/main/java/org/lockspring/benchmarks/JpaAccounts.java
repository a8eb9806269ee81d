package org.lockspring.benchmarks;

import jakarta.persistence.EntityManager;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.transaction.annotation.Transactional;

/**
 * The transaction of the {@link JpaJob}: it finds an entity and changes it. Without a
 * lock, simultaneous calls lose updates.
 */
class JpaAccounts {

	private final EntityManager entities;

	JpaAccounts(EntityManager entities) {
		this.entities = entities;
	}

	@Transactional
	void deposit(long id) {
		increment(id);
	}

	@Transactional
	@DistributedLock(key = "account:#{#id}")
	void depositEfficiently(long id) {
		increment(id);
	}

	@Transactional
	@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
	void depositCorrectly(long id) {
		increment(id);
	}

	private void increment(long id) {
		this.entities.find(Account.class, id).balance++;
	}

}
