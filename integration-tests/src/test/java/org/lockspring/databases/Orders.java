package org.lockspring.databases;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.function.IntConsumer;

import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.transaction.LockedTransactionTemplate;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.AliasFor;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A transactional service that calls the locked methods of another bean. The accounts 1
 * and 2 are its products, and 5 is its customer.
 */
@ImportAutoConfiguration(DataRedisAutoConfiguration.class)
@Import({ JpaAccounts.class, Orders.Stock.class })
class Orders {

	static final String PROPERTY = "spring.main.sources=" + Orders.class.getName();

	@PersistenceContext
	private EntityManager entities;

	@Autowired
	private ApplicationEventPublisher events;

	@Transactional
	void place(List<Integer> basket, Runnable afterRead, IntConsumer take) {
		this.entities.find(JpaAccounts.Account.class, 5);
		afterRead.run();
		basket.forEach(take::accept);
	}

	/** What the messages advise in place of the attribute. */
	@Transactional
	@DistributedLock(key = "#basket.!['product:' + #this]", mode = LockMode.CORRECTNESS, waitTime = "5m")
	void placeLocked(List<Integer> basket, IntConsumer take) {
		place(basket, Methods.NOTHING, take);
	}

	@Transactional(isolation = Isolation.READ_COMMITTED)
	void placeAtReadCommitted(List<Integer> basket, Runnable afterRead, IntConsumer take) {
		place(basket, afterRead, take);
	}

	@Transactional
	void afterCommit(Runnable listener) {
		this.events.publishEvent(listener);
	}

	@TransactionalEventListener
	void committed(Runnable listener) {
		listener.run();
	}

	@Target(ElementType.METHOD)
	@Retention(RetentionPolicy.RUNTIME)
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	@DistributedLock(mode = LockMode.CORRECTNESS, waitTime = "5s", joinTransaction = false)
	public @interface RedisLock {

		@AliasFor(annotation = DistributedLock.class)
		String key();

	}

	static class Stock {

		@PersistenceContext
		private EntityManager entities;

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "product:#{#id}", waitTime = "5m", joinTransaction = false)
		void efficient(int id) {
			take(id, Methods.NOTHING);
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "product:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "5m", joinTransaction = false)
		void correct(int id, Runnable afterRead) {
			take(id, afterRead);
			this.entities.flush();
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "product:#{#id}", mode = LockMode.CORRECTNESS, joinTransaction = false)
		void correctAtOnce(int id) {
			take(id, Methods.NOTHING);
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "product:#{#id}", waitTime = "500ms")
		void efficientJoining(int id) {
			take(id, Methods.NOTHING);
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "product:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "500ms")
		void correctJoining(int id) {
			take(id, Methods.NOTHING);
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "product:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "5m")
		void patientJoining(int id) {
			take(id, Methods.NOTHING);
		}

		@Transactional
		@DistributedLock(key = "product:#{#id}", waitTime = "5m")
		void efficientInCaller(int id) {
			take(id, Methods.NOTHING);
		}

		@Transactional
		@DistributedLock(key = "product:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "5m")
		void correctInCaller(int id) {
			take(id, Methods.NOTHING);
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "product:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "5s", joinTransaction = false)
		public void take(int id) {
			take(id, Methods.NOTHING);
		}

		@RedisLock(key = "'product:' + #id")
		void migrated(int id) {
			take(id, Methods.NOTHING);
		}

		void withTemplate(int id, LockTemplate locks, PlatformTransactionManager transactionManager) {
			LockedTransactionTemplate locked = new LockedTransactionTemplate(locks, transactionManager);
			LockRequest request = LockRequest.of("product:" + id)
				.withMode(LockMode.CORRECTNESS)
				.withWaitTime(Callers.PATIENCE);
			TransactionTemplate suspended = new TransactionTemplate(transactionManager);
			suspended.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
			suspended.executeWithoutResult((none) -> locked.execute(request, (status) -> decrease(id)));
		}

		private int decrease(int id) {
			return --this.entities.find(JpaAccounts.Account.class, id).balance;
		}

		private void take(int id, Runnable afterRead) {
			JpaAccounts.Account product = this.entities.find(JpaAccounts.Account.class, id);
			afterRead.run();
			product.balance--;
		}

	}

}
