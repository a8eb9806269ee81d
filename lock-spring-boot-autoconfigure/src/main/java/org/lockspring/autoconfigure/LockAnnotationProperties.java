package org.lockspring.autoconfigure;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * A copy of the properties {@code lock.annotation.*}. The library does not read it.
 *
 * @since 0.1.0
 * @deprecated in favor of {@link LockProperties#annotation()}
 */
@Deprecated(since = "0.1.0")
public record LockAnnotationProperties(Mode mode, int order) implements AopInfrastructureBean {

	public enum Mode {

		PROXY,

		ASPECTJ

	}

}
