package org.lockspring.jdbc.internal.fence;

import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Whether the application's JDBC guards end stale transactions.
 *
 * @param pools derives a pool that the application cannot fill, or returns its argument
 */
public record TerminationSettings(boolean enabled, UnaryOperator<DataSource> pools) implements AopInfrastructureBean {

	public static final String PROPERTY = "lock.fencing.jdbc.terminate-stale-transactions";

}
