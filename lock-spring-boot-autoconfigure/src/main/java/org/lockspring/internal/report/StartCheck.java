package org.lockspring.internal.report;

import org.springframework.aop.framework.AopInfrastructureBean;

/** A bean that looks for mistakes once all singletons exist. */
@FunctionalInterface
public interface StartCheck extends AopInfrastructureBean {

	/**
	 * Check the application, and change nothing.
	 * @param mistakes collects the refusals. A check with only one may throw it instead
	 */
	void check(Mistakes mistakes);

}
