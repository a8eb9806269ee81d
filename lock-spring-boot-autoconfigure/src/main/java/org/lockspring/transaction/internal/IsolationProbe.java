package org.lockspring.transaction.internal;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.TransactionExecution;

/** Finds the isolation level of a transaction that declares none. */
public interface IsolationProbe extends AopInfrastructureBean {

	/**
	 * Return whether the thread's current transaction may be above READ COMMITTED. Call
	 * this only right before the commit, because it may use the transaction's connection.
	 * It never takes one from a pool.
	 */
	boolean mayKeepSnapshot(TransactionExecution transaction);

}
