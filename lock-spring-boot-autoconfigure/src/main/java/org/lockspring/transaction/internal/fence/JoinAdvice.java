package org.lockspring.transaction.internal.fence;

import java.util.Optional;
import java.util.function.Supplier;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.Memo;
import org.lockspring.internal.report.Report;
import org.lockspring.transaction.internal.CallerTransactions;
import org.lockspring.transaction.internal.TransactionConflictException;
import org.lockspring.transaction.internal.TransactionReports;

import org.springframework.beans.factory.BeanCreationNotAllowedException;
import org.springframework.beans.factory.BeanFactory;

/** The facts that choose the advice for a lock that has joined an open transaction. */
record JoinAdvice(Supplier<Optional<CallerTransactions>> callers) {

	/** For a participant that is no bean. */
	static final JoinAdvice NONE = new JoinAdvice(Optional::empty);

	static JoinAdvice of(BeanFactory beans) {
		return new JoinAdvice(Memo.of(() -> beans.getBeanProvider(CallerTransactions.class).stream().findFirst()));
	}

	/** Return whether the lease is that of a method with its own transaction. */
	boolean needNotJoin(ManagedLease lease) {
		try {
			return this.callers.get().filter((found) -> found.canSuspendFor(lease.request().caller())).isPresent();
		}
		catch (BeanCreationNotAllowedException ex) {
			return false; // advice must not break a lock during the shutdown
		}
	}

	static String remedy(ManagedLease lease) {
		return "Set joinTransaction = false on the lock of " + lease.request().caller()
				+ ", unless its caller goes on to change what that lock protects";
	}

	/** Return the exception for a lease whose claim has failed in an open transaction. */
	RuntimeException explain(RuntimeException failure, ManagedLease lease) {
		if (failure instanceof TransactionConflictException conflict && needNotJoin(lease)) {
			return conflict.withRemedy(remedy(lease));
		}
		Report readOnly = TransactionReports.readOnly();
		return (failure instanceof InvalidLockDefinitionException refusal
				&& refusal.getProblem().equals(readOnly.problem()) && needNotJoin(lease))
						? readOnly.underLock(lease.key()).withRemedy(remedy(lease)).refusal() : failure;
	}

	/** Return the report for a lease that has joined an open transaction. */
	Report explain(Report report, ManagedLease lease) {
		return needNotJoin(lease) ? report.withRemedy(remedy(lease)) : report;
	}

}
