package org.lockspring.annotation.internal.call;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * How locked calls treat the application's aspects.
 *
 * @param unwind whether aspects start for a duplicate, and do not notice a refusal
 */
public record AspectSettings(boolean unwind) implements AopInfrastructureBean {

	static final String UNWIND = "lock.annotation.unwind-aspects";

}
