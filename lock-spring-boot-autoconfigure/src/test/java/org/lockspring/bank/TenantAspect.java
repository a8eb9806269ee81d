package org.lockspring.bank;

import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.lockspring.bank.Call.Tenant;

import org.springframework.core.annotation.Order;

/** Chooses the database of a call, after Spring Security and before the transaction. */
@Aspect
@Order(1000)
class TenantAspect {

	private static final ThreadLocal<Tenant> current = new ThreadLocal<>();

	static Tenant current() {
		return current.get();
	}

	static Scope choose(Tenant tenant) {
		Tenant before = current.get();
		current.set(tenant);
		return () -> current.set(before);
	}

	@Around("execution(public * org.lockspring.bank.Counter.*(..))")
	Object route(ProceedingJoinPoint method) throws Throwable {
		try (Scope scope = choose(((Call) method.getArgs()[0]).tenant())) {
			return method.proceed();
		}
	}

	interface Scope extends AutoCloseable {

		@Override
		void close();

	}

}
