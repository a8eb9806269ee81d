package org.lockspring.databases;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Gives an {@link Instance} users with a company and roles, and jobs that change them.
 */
class JpaUsers {

	static final String PROPERTY = "spring.main.sources=" + JpaUsers.class.getName();

	@Bean
	LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource database) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(database);
		factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		factory.setManagedTypes(PersistenceManagedTypes.of(User.class.getName(), Company.class.getName()));
		factory.setJpaPropertyMap(
				Map.of("jakarta.persistence.validation.mode", "none", "hibernate.hbm2ddl.auto", "update"));
		return factory;
	}

	@Bean
	JpaTransactionManager transactionManager(EntityManagerFactory factory) {
		return new JpaTransactionManager(factory);
	}

	@Bean
	Jobs jobs(EntityManagerFactory factory) {
		return new Jobs(factory);
	}

	static List<String> keys(int count) {
		return IntStream.range(0, count).mapToObj((id) -> "user:" + id).toList();
	}

	static class Jobs {

		private final EntityManagerFactory factory;

		private final EntityManager entities;

		Jobs(EntityManagerFactory factory) {
			this.factory = factory;
			this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
		}

		/** Run code as a web request with open-in-view. */
		void request(Runnable handler) {
			try (EntityManager context = this.factory.createEntityManager()) {
				TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(context));
				handler.run();
			}
			finally {
				TransactionSynchronizationManager.unbindResource(this.factory);
			}
		}

		@Transactional
		void create(int users) {
			Company company = new Company();
			this.entities.persist(company);
			for (int id = 0; id < users; id++) {
				User user = new User();
				user.id = id;
				user.company = company;
				this.entities.persist(user);
			}
		}

		/** Read the first users with one query. */
		List<User> page(int size) {
			return this.entities
				.createQuery("from Member m join fetch m.company join fetch m.roles where m.id < ?1 order by m.id",
						User.class)
				.setParameter(1, size)
				.getResultList();
		}

		void clear() {
			this.entities.clear();
		}

		void change(int id) {
			this.entities.find(User.class, id).balance++;
		}

		void changeAll() {
			this.entities.createQuery("update Company set visits = visits + 1 where id = 0").executeUpdate();
		}

		@Transactional
		void unlocked(Runnable work) {
			work.run();
		}

		@Transactional
		@DistributedLock(key = "#{#keys}")
		void efficient(List<String> keys, Runnable work) {
			work.run();
		}

		@Transactional
		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS)
		void correct(List<String> keys, Runnable work) {
			work.run();
		}

		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS)
		void facade(List<String> keys, Runnable work) {
			work.run();
		}

		@Transactional
		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS)
		void joining(List<String> keys, Runnable work) {
			work.run();
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS, joinTransaction = false)
		void separate(List<String> keys, Runnable work) {
			work.run();
		}

		@Transactional
		@DistributedLock(key = "#{#key}", mode = LockMode.CORRECTNESS, once = "forever")
		void once(String key, Runnable work) {
			work.run();
		}

	}

	@Entity(name = "Company")
	static class Company {

		@Id
		int id;

		int visits;

	}

	@Entity(name = "Member")
	static class User {

		@Id
		int id;

		int balance;

		@ManyToOne
		Company company;

		@ElementCollection
		Set<String> roles = new HashSet<>(Set.of("reader", "writer"));

	}

}
