package org.lockspring.autoconfigure.internal.store;

import java.util.function.UnaryOperator;

import org.lockspring.core.LockBackends;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Decorates the backends of the auto-configured template. Health probes and startup
 * checks still see the stores themselves.
 */
public record TemplateBackends(
		UnaryOperator<LockBackends> decorator) implements SmartInitializingSingleton, AopInfrastructureBean {

	@Override
	public void afterSingletonsInstantiated() {
		// Such a bean is never lazy, so a missing requirement stops the application
	}

}
