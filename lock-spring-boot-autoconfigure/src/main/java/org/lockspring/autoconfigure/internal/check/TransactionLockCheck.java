package org.lockspring.autoconfigure.internal.check;

import org.lockspring.LockMode;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.StartCheck;
import org.lockspring.jdbc.internal.transaction.JdbcTransactionLocks;

import org.springframework.beans.factory.ObjectProvider;

/** Checks at startup that the transactions of annotated methods can hold locks. */
public record TransactionLockCheck(JdbcTransactionLocks locks,
		ObjectProvider<LockDefinitionValidator> definitions) implements StartCheck {

	@Override
	public void check(Mistakes mistakes) {
		this.definitions.ifAvailable((available) -> {
			available.checkReturning(LockMode.CORRECTNESS, mistakes,
					(method, type) -> this.locks.validate(new TransactionLocks.Call(method, type)));
			mistakes.checkEach(available.requests(LockMode.CORRECTNESS), this.locks::validate);
		});
	}

}
