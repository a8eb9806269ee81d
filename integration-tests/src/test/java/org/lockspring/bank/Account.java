package org.lockspring.bank;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** It has no version, so only the lock protects it. */
@Entity(name = "account")
class Account {

	@Id
	int id;

	long balance;

}
