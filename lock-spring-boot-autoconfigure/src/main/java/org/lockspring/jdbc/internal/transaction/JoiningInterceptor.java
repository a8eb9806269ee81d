package org.lockspring.jdbc.internal.transaction;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.once.internal.RunScope;

import org.springframework.transaction.NestedTransactionNotSupportedException;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells an {@link EarlyTransaction} whether its method has asked for a rollback. Spring
 * marks the transaction in the same way if the method has only caught the failure of
 * another participant, which must still fail the commit.
 */
final class JoiningInterceptor extends TransactionInterceptor {

	private final TransactionInterceptor delegate;

	JoiningInterceptor(TransactionInterceptor delegate) {
		this.delegate = delegate;
		setTransactionAttributeSource(delegate.getTransactionAttributeSource());
	}

	/**
	 * Return the innermost transaction scope if the library has opened it for a method.
	 */
	static @Nullable EarlyTransaction begunFor(Method method, Class<?> type) {
		TransactionInfo current = currentTransactionInfo();
		return (current != null && current.getTransactionAttribute() instanceof EarlyTransaction early
				&& early.isFor(method, type)) ? early : null;
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		Class<?> type = Objects.requireNonNull(invocation.getThis()).getClass();
		EarlyTransaction early = begunFor(invocation.getMethod(), type);
		if (early == null) {
			// Spring's empty scope would keep the first tenant's connection and session
			return runsInSteps(invocation.getMethod(), type) ? invocation.proceed() : this.delegate.invoke(invocation);
		}
		Observed observed = new Observed(invocation, early, new AtomicBoolean());
		if (early.isDeclaredNew()) {
			return join(observed);
		}
		try {
			return this.delegate.invoke(observed);
		}
		catch (NestedTransactionNotSupportedException ex) {
			if (observed.started().get()) {
				throw ex;
			}
			return join(observed);
		}
	}

	private boolean runsInSteps(Method method, Class<?> type) {
		Call once = RunScope.current().call();
		return once != null && EarlyTransaction.isCall(once, method, type)
				&& !TransactionSynchronizationManager.isActualTransactionActive() && EarlyTransaction.isNone(
						Objects.requireNonNull(getTransactionAttributeSource()).getTransactionAttribute(method, type));
	}

	/** The early transaction already is the scope that the method asks for. */
	private static @Nullable Object join(Observed observed) throws Throwable {
		TransactionInfo current = Objects.requireNonNull(currentTransactionInfo());
		return new TransactionInterceptor((TransactionManager) current.getTransactionManager(),
				(method, type) -> observed.early().joining())
			.invoke(observed);
	}

	private record Observed(MethodInvocation call, EarlyTransaction early,
			AtomicBoolean started) implements MethodInvocation {

		@Override
		public @Nullable Object proceed() throws Throwable {
			this.started.set(true);
			try {
				return this.call.proceed();
			}
			finally {
				this.early.methodEnded(currentTransactionStatus());
			}
		}

		@Override
		public Method getMethod() {
			return this.call.getMethod();
		}

		@Override
		public @Nullable Object[] getArguments() {
			return this.call.getArguments();
		}

		@Override
		public @Nullable Object getThis() {
			return this.call.getThis();
		}

		@Override
		public AccessibleObject getStaticPart() {
			return this.call.getStaticPart();
		}

	}

}
