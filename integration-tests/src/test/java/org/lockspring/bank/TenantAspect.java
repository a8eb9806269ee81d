package org.lockspring.bank;

import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;

import org.springframework.core.annotation.Order;

/** Chooses the database of a call, after Spring Security and before the transaction. */
@Aspect
@Order(1000)
class TenantAspect {

	private final Stack stack;

	TenantAspect(Stack stack) {
		this.stack = stack;
	}

	@Around("execution(public * org.lockspring.bank.Counter.*(..))")
	Object route(ProceedingJoinPoint method) throws Throwable {
		try (Stack.Scope scope = this.stack.choose(((Call) method.getArgs()[0]).tenant())) {
			return method.proceed();
		}
	}

}
