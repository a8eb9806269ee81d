package org.lockspring.jdbc.internal.transaction;

import java.lang.reflect.Method;
import java.util.Objects;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.TransactionLocks.Call;

import org.springframework.aop.support.AopUtils;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.DelegatingTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.AbstractTransactionStatus;
import org.springframework.util.ClassUtils;

/**
 * The attributes of a transaction that the library begins for one call of a method, and
 * the decision whether it rolls back. A call with several locks, or with a lock and
 * {@code once}, has one inside the other.
 */
final class EarlyTransaction extends DelegatingTransactionAttribute {

	private final Call call;

	private final @Nullable TransactionAttribute declared;

	private final @Nullable EarlyTransaction outer;

	private final boolean afterCompletion;

	private boolean methodObserved;

	private boolean rollbackRequested;

	private @Nullable Throwable innerRollback;

	private @Nullable NotLockedException innerRefusal;

	/**
	 * Create the attributes.
	 * @param declared those of the method, if it is transactional
	 * @param outer the transaction that the library has already begun for this method
	 * @param afterCompletion whether the caller is a callback of a completed transaction,
	 * which nothing can join
	 */
	EarlyTransaction(Call call, @Nullable TransactionAttribute declared, @Nullable EarlyTransaction outer,
			boolean afterCompletion) {
		super((declared != null) ? declared : new DefaultTransactionAttribute());
		this.call = call;
		this.declared = declared;
		this.outer = outer;
		this.afterCompletion = afterCompletion;
	}

	/** Return whether a method declares {@code NOT_SUPPORTED} or {@code NEVER}. */
	static boolean isNone(@Nullable TransactionAttribute declared) {
		return declared != null && (declared.getPropagationBehavior() == PROPAGATION_NOT_SUPPORTED
				|| declared.getPropagationBehavior() == PROPAGATION_NEVER);
	}

	boolean isFor(Method method, Class<?> type) {
		return isCall(this.call, method, type);
	}

	static boolean isCall(Call call, Method method, Class<?> type) {
		// Another bean may have a method with the same name and parameters
		return call.type().isAssignableFrom(type) && AopUtils.getMostSpecificMethod(method, call.type())
			.equals(AopUtils.getMostSpecificMethod(call.method(), call.type()));
	}

	/** Return attributes that join this transaction. */
	TransactionAttribute joining() {
		return new DelegatingTransactionAttribute(this) {
			@Override
			public int getPropagationBehavior() {
				return PROPAGATION_REQUIRED;
			}
		};
	}

	/** Spring would hide attributes without a name in a wrapper. */
	@Override
	public String getName() {
		return Objects.requireNonNullElseGet(super.getName(),
				() -> ClassUtils.getQualifiedMethodName(this.call.method(), this.call.type()));
	}

	@Override
	public int getPropagationBehavior() {
		if (this.afterCompletion) {
			return PROPAGATION_REQUIRES_NEW;
		}
		int propagation = super.getPropagationBehavior();
		boolean begun = this.outer != null && (propagation == PROPAGATION_NESTED || isDeclaredNew());
		return (propagation == PROPAGATION_SUPPORTS || begun) ? PROPAGATION_REQUIRED : propagation;
	}

	/** Return whether this is the new transaction that the method asks for. */
	boolean isDeclaredNew() {
		return super.getPropagationBehavior() == PROPAGATION_REQUIRES_NEW;
	}

	/** Note the status of the method's own transaction scope. */
	void methodEnded(TransactionStatus status) {
		this.methodObserved = true;
		this.rollbackRequested = isMarkedLocally(status);
		if (this.outer != null) {
			this.outer.methodEnded(status);
		}
	}

	/** Note an exception that is about to leave this transaction. */
	void failed(Throwable ex, TransactionStatus status) {
		if (this.outer != null) {
			this.outer.innerRefusal = refusal(ex);
			this.outer.innerRollback = isMarkedLocally(status) ? ex : null;
		}
	}

	boolean isRollbackRequested() {
		return this.rollbackRequested;
	}

	/** Return why the method was not called, if that is what an exception means. */
	@Nullable NotLockedException refusal(Throwable ex) {
		if (ex instanceof NotLockedException notLocked) {
			return notLocked;
		}
		return (this.innerRefusal != null && this.innerRefusal.reason().equals(ex)) ? this.innerRefusal : null;
	}

	@Override
	public boolean rollbackOn(Throwable ex) {
		TransactionStatus status = TransactionAspectSupport.currentTransactionStatus();
		NotLockedException refusal = refusal(ex);
		if (refusal != null) {
			return status.isNewTransaction() || refusal.rollsBack();
		}
		// A method that was not observed may have asked for the rollback. The exception
		// of a failed commit must not replace its own
		return super.rollbackOn(ex) || ex.equals(this.innerRollback)
				|| (this.declared != null && !this.methodObserved && status.isRollbackOnly());
	}

	private static boolean isMarkedLocally(TransactionStatus status) {
		return status instanceof AbstractTransactionStatus known && known.isLocalRollbackOnly();
	}

}
