package org.lockspring.benchmarks;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** The entity that a job changes. It has no version, so only the lock protects it. */
@Entity
class Account {

	@Id
	long id;

	long balance;

}
