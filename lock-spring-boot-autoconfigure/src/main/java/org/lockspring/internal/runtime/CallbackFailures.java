package org.lockspring.internal.runtime;

import org.lockspring.core.LeaseParticipant;
import org.lockspring.internal.FailureListener;
import org.lockspring.internal.transaction.TransactionState;

import org.springframework.aop.framework.AopInfrastructureBean;

/** Tells a committed transaction about the locks that fail in its callbacks. */
public record CallbackFailures() implements LeaseParticipant, FailureListener, AopInfrastructureBean {

	@Override
	public void failed(RuntimeException failure) {
		TransactionState.lockFailed(failure);
	}

}
