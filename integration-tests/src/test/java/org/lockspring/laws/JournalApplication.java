package org.lockspring.laws;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

import com.zaxxer.hikari.HikariDataSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.LeaderOnly;
import org.lockspring.annotation.OnBusy;
import org.lockspring.autoconfigure.LocalLockAutoConfiguration;
import org.lockspring.autoconfigure.LockAnnotationAutoConfiguration;
import org.lockspring.autoconfigure.LockAutoConfiguration;
import org.lockspring.autoconfigure.LockFencingAutoConfiguration;
import org.lockspring.autoconfigure.LockHttpAutoConfiguration;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.leader.LeaderElection;
import org.lockspring.leader.LeadershipRevokedEvent;
import org.lockspring.redis.RedisFencingGuard;
import org.lockspring.testing.FenceTables;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Role;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.support.TransactionTemplate;

/** The application in which {@link Journal} programs run. */
@ImportAutoConfiguration({ AopAutoConfiguration.class, DataSourceAutoConfiguration.class,
		DataSourceTransactionManagerAutoConfiguration.class, TransactionAutoConfiguration.class,
		TransactionManagerCustomizationAutoConfiguration.class, LocalLockAutoConfiguration.class,
		LockAutoConfiguration.class, LockAnnotationAutoConfiguration.class, LockFencingAutoConfiguration.class,
		LockHttpAutoConfiguration.class, DataRedisAutoConfiguration.class })
@Import({ JournalApplication.Plain.class, JournalApplication.Declaring.class, JournalApplication.Suspending.class,
		JournalApplication.Controls.class })
class JournalApplication {

	@TransactionalEventListener
	void committed(Runnable program) {
		program.run();
	}

	/**
	 * Lets a program choose the transaction that the methods declare, and act after a
	 * grant.
	 */
	@Primary
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static class Controls implements TransactionAttributeSource, LeaseParticipant {

		volatile TransactionAttribute declared = new DefaultTransactionAttribute();

		volatile TransactionAttribute suspending = new DefaultTransactionAttribute(Propagation.REQUIRES_NEW.value());

		final AtomicReference<Runnable> afterGrant = new AtomicReference<>();

		@Override
		public boolean hasTransactionAttribute(Method method, Class<?> type) {
			return (type == Declaring.class && method.getDeclaringClass() == Service.class)
					|| method.getDeclaringClass() == Suspending.class;
		}

		@Override
		public TransactionAttribute getTransactionAttribute(Method method, Class<?> type) {
			if (method.getDeclaringClass() == Suspending.class) {
				return this.suspending;
			}
			return hasTransactionAttribute(method, type) ? this.declared : null;
		}

		@Override
		public void acquired(LockLease lease) {
			Optional.ofNullable(this.afterGrant.getAndSet(null)).ifPresent(Runnable::run);
		}

	}

	static class Plain extends Service {

	}

	static class Declaring extends Service {

	}

	abstract static class Service {

		@DistributedLock(key = Journal.KEY, mode = LockMode.CORRECTNESS)
		public void correct(Runnable body) {
			body.run();
		}

		@DistributedLock(key = Journal.KEY, mode = LockMode.CORRECTNESS, onBusy = OnBusy.SKIP)
		public void correctOrSkip(Runnable body) {
			body.run();
		}

		@DistributedLock(key = Journal.KEY, mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		public void correctOnce(Runnable body) {
			body.run();
		}

		@DistributedLock(key = Journal.KEY)
		public void efficient(Runnable body) {
			body.run();
		}

		@DistributedLock(key = Journal.KEY, onBusy = OnBusy.SKIP)
		public void efficientOrSkip(Runnable body) {
			body.run();
		}

	}

	static class Suspending {

		@DistributedLock(key = Journal.KEY, mode = LockMode.CORRECTNESS, joinTransaction = false)
		public void correct(Runnable body) {
			body.run();
		}

		@DistributedLock(key = Journal.KEY, mode = LockMode.CORRECTNESS, onBusy = OnBusy.SKIP, joinTransaction = false)
		public void correctOrSkip(Runnable body) {
			body.run();
		}

		@DistributedLock(key = Journal.KEY, joinTransaction = false)
		public void efficient(Runnable body) {
			body.run();
		}

		@DistributedLock(key = Journal.KEY, onBusy = OnBusy.SKIP, joinTransaction = false)
		public void efficientOrSkip(Runnable body) {
			body.run();
		}

	}

	static class Leader {

		@Autowired
		private ObjectProvider<LeaderElection> election;

		@LeaderOnly(value = "journal", mode = LockMode.CORRECTNESS)
		public void lead(Runnable body) {
			body.run();
		}

		/** A new election would race with the following steps. */
		@EventListener(LeadershipRevokedEvent.class)
		public void retire() {
			this.election.getObject().stop();
		}

	}

	@ImportAutoConfiguration(HibernateJpaAutoConfiguration.class)
	static class Jpa {

		@Bean
		PersistenceManagedTypes entities() {
			return PersistenceManagedTypes.of(JournalRows.Row.class.getName());
		}

	}

	static class Guards {

		@Bean
		RedisFencingGuard redisGuard(RedisConnectionFactory redis) {
			return new RedisFencingGuard(redis);
		}

		@Bean
		Second second(@Value("${spring.application.name}") String name) {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:" + name + ";LOCK_TIMEOUT=1");
			return new Second(pool);
		}

		@Bean
		JdbcFencingGuard secondGuard(Second second) {
			JdbcFencingGuard guard = new JdbcFencingGuard(second.pool(), "second", Duration.ofMillis(1),
					Duration.ofDays(7));
			FenceTables.create(second.pool());
			return guard;
		}

		@Bean
		TransactionTemplate secondTransactions(Second second) {
			return new TransactionTemplate(new JdbcTransactionManager(second.pool()));
		}

	}

	record Second(HikariDataSource pool) implements AutoCloseable {

		@Override
		public void close() {
			this.pool.close();
		}

	}

}
