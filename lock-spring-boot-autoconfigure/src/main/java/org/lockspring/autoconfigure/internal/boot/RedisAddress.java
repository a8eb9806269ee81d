package org.lockspring.autoconfigure.internal.boot;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * The address of the application's Redis, for messages.
 *
 * @param description never contains credentials
 */
public record RedisAddress(String description) implements AopInfrastructureBean {

	/** The address of a connection factory that has no connection details. */
	public static final RedisAddress UNKNOWN = new RedisAddress("the application's RedisConnectionFactory");

}
