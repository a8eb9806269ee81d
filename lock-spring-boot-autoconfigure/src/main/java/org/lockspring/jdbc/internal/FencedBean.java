package org.lockspring.jdbc.internal;

import org.springframework.aop.RawTargetAccess;
import org.springframework.core.InfrastructureProxy;

/**
 * A proxy with the class of a {@code DataSource} bean, or else with its interfaces, whose
 * connections pass through a {@link FencedDataSource}. Transactions take it for the same
 * resource as its target.
 */
public interface FencedBean extends InfrastructureProxy, RawTargetAccess {

	FencedDataSource fencedDataSource();

	/** Declared again, or Spring would return the proxy in place of its target. */
	@Override
	Object getWrappedObject();

}
