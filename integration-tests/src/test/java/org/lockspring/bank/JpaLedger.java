package org.lockspring.bank;

import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;

class JpaLedger implements Ledger {

	@PersistenceContext
	private EntityManager entities;

	@Override
	public long balance(int account) {
		return this.entities.find(Account.class, account).balance;
	}

	@Override
	public void setBalance(int account, long balance) {
		this.entities.find(Account.class, account).balance = balance;
	}

	@Override
	public void book(String name, int payer, int payee, long amount) {
		this.entities.createNativeQuery("INSERT INTO booking VALUES (?, ?, ?, ?)")
			.setParameter(1, name)
			.setParameter(2, payer)
			.setParameter(3, payee)
			.setParameter(4, amount)
			.executeUpdate();
	}

	@Override
	public long queryNumber(String sql) {
		return ((Number) this.entities.createNativeQuery(sql).getSingleResult()).longValue();
	}

}
