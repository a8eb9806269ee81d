package org.lockspring.autoconfigure.internal.check;

import org.lockspring.LockMode;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.jdbc.internal.transaction.JdbcTransactionLocks;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Checks at startup that the transactions of annotated methods can hold locks. */
public record TransactionLockCheck(JdbcTransactionLocks locks, ObjectProvider<LockDefinitionValidator> definitions)
		implements
			SmartInitializingSingleton,
			AopInfrastructureBean {

	@Override
	public void afterSingletonsInstantiated() {
		this.definitions.ifAvailable((available) -> {
			available.checkReturning(LockMode.CORRECTNESS,
					(method, type) -> this.locks.validate(new TransactionLocks.Call(method, type)));
			available.requests(LockMode.CORRECTNESS).forEach(this.locks::validate);
		});
	}

}
