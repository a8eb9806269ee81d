package org.lockspring.messaging.internal.rabbit;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;

/**
 * Leads the exceptions of locks past one of Spring's retry interceptors, which sees a
 * success. Other advice must see them, because it may commit after a success.
 */
record RetryBypass(MethodInterceptor retry) implements MethodInterceptor {

	/** Spring AMQP 3 uses those of Spring Retry, and Spring AMQP 4 has its own. */
	private static final Set<String> RETRIES = Set.of(
			"org.springframework.retry.interceptor.RetryOperationsInterceptor",
			"org.springframework.retry.interceptor.StatefulRetryOperationsInterceptor",
			"org.springframework.amqp.rabbit.config.StatelessRetryOperationsInterceptor",
			"org.springframework.amqp.rabbit.config.StatefulRetryOperationsInterceptor");

	/** Return the advice, with a bypass if it is a retry. */
	static Advice around(Advice advice) {
		return RETRIES.contains(advice.getClass().getName()) ? new RetryBypass((MethodInterceptor) advice) : advice;
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		RabbitDelivery delivery = RabbitDelivery.of(invocation);
		if (delivery == null) {
			return this.retry.invoke(invocation);
		}
		AtomicReference<@Nullable Throwable> withheld = new AtomicReference<>();
		Object result = this.retry.invoke(new Attempt((ProxyMethodInvocation) invocation, delivery, withheld));
		Throwable failure = withheld.get();
		if (failure != null) {
			throw failure;
		}
		return result;
	}

	/** The rest of the chain, as the retry sees it. */
	private record Attempt(ProxyMethodInvocation rest, RabbitDelivery delivery,
			AtomicReference<@Nullable Throwable> withheld) implements ProxyMethodInvocation {

		@Override
		public @Nullable Object proceed() throws Throwable {
			try {
				return this.rest.proceed();
			}
			catch (Throwable ex) {
				if (!this.delivery.takesFromRetry(ex)) {
					throw ex;
				}
				this.withheld.set(ex);
				return null;
			}
		}

		@Override
		public MethodInvocation invocableClone() {
			return new Attempt((ProxyMethodInvocation) this.rest.invocableClone(), this.delivery, this.withheld);
		}

		@Override
		public MethodInvocation invocableClone(@Nullable Object... arguments) {
			return new Attempt((ProxyMethodInvocation) this.rest.invocableClone(arguments), this.delivery,
					this.withheld);
		}

		@Override
		public Object getProxy() {
			return this.rest.getProxy();
		}

		@Override
		public Method getMethod() {
			return this.rest.getMethod();
		}

		@Override
		public @Nullable Object[] getArguments() {
			return this.rest.getArguments();
		}

		@Override
		public void setArguments(@Nullable Object... arguments) {
			this.rest.setArguments(arguments);
		}

		@Override
		public @Nullable Object getUserAttribute(String key) {
			return this.rest.getUserAttribute(key);
		}

		@Override
		public void setUserAttribute(String key, @Nullable Object value) {
			this.rest.setUserAttribute(key, value);
		}

		@Override
		public @Nullable Object getThis() {
			return this.rest.getThis();
		}

		@Override
		public AccessibleObject getStaticPart() {
			return this.rest.getStaticPart();
		}

	}

}
