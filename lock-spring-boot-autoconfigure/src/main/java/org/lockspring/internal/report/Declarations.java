package org.lockspring.internal.report;

import org.springframework.aop.framework.AopInfrastructureBean;

/** What the application has declared as intended. */
public interface Declarations extends AopInfrastructureBean {

	/**
	 * Return whether a risk is intended.
	 * @param name one of the {@linkplain Report#names() names} of its subject
	 */
	boolean cover(Risk risk, String name);

}
