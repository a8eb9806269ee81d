package org.lockspring.transaction.internal;

import java.util.Optional;
import java.util.function.BooleanSupplier;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.TransactionStatus;

/** Asks a database whether a transaction has written. */
public interface WriteProbe extends AopInfrastructureBean {

	/** Return the resource that a transaction has bound, if it is of this kind. */
	Optional<Object> resource(TransactionStatus transaction);

	/** Return whether the library sees the statements of a bound resource. */
	boolean isObserved(Object resource);

	/**
	 * Begin to watch the thread's current transaction.
	 * @return tells right before the commit whether it may have written since
	 */
	BooleanSupplier watch(TransactionStatus transaction);

}
