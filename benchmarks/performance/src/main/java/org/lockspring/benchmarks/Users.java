package org.lockspring.benchmarks;

import java.util.List;

import jakarta.persistence.EntityManager;

/**
 * Fills the persistence context of a request with entities that its lock does not need.
 */
class Users {

	private final EntityManager entities;

	Users(EntityManager entities) {
		this.entities = entities;
	}

	/** One query. It selects by id, because a limit would count the rows of the join. */
	List<User> page() {
		return this.entities
			.createQuery("select u from User u join fetch u.company left join fetch u.roles "
					+ "where u.id < :end order by u.id", User.class)
			.setParameter("end", (long) JpaOnMySql.USERS)
			.getResultList();
	}

}
