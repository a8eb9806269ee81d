package org.lockspring.databases;

import java.util.Map;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

import javax.sql.DataSource;

/** Gives an {@link Instance} JPA transactions, and an entity for its accounts. */
class JpaAccounts {

	static final String PROPERTY = "spring.main.sources=" + JpaAccounts.class.getName();

	@Bean
	LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource database) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(database);
		factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		factory.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
		factory.setJpaPropertyMap(Map.of("jakarta.persistence.validation.mode", "none"));
		return factory;
	}

	@Bean
	JpaTransactionManager transactionManager(EntityManagerFactory factory) {
		return new JpaTransactionManager(factory);
	}

	/**
	 * Change an entity, and return the persistence context that has not written it yet.
	 */
	static EntityManager add(Instance instance, int account, int amount) {
		EntityManager entities = entities(instance);
		entities.find(Account.class, account).balance += amount;
		return entities;
	}

	/** Stands for a cache, or an earlier transaction of the same persistence context. */
	static void loadWithoutItsRow(Instance instance, int account) {
		entities(instance).createNativeQuery("SELECT %d AS id, 0 AS balance".formatted(account), Account.class)
			.getSingleResult();
	}

	static EntityManager entities(Instance instance) {
		return SharedEntityManagerCreator.createSharedEntityManager(instance.get(EntityManagerFactory.class));
	}

	@Entity
	@Table(name = "account")
	static class Account {

		@Id
		int id;

		int balance;

	}

}
