package org.lockspring.transaction.internal;

import java.util.function.BooleanSupplier;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.TransactionStatus;

/** Asks a database whether a transaction has written. */
public interface WriteProbe extends AopInfrastructureBean {

	/**
	 * Begin to watch the thread's current transaction.
	 * @return tells right before the commit whether it may have written since
	 */
	BooleanSupplier watch(TransactionStatus transaction);

}
