package org.lockspring.mybatis.internal;

import java.util.List;

import org.lockspring.LockLease;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.internal.ManagedLease;
import org.mybatis.spring.SqlSessionHolder;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Makes MyBatis read fresh rows under a lock. Within a transaction, a session answers a
 * repeated query from its local cache, which may be older than the lock. This participant
 * clears that cache, as every update does. It does not clear second-level caches.
 *
 * @since 0.1.0
 */
public final class SessionCacheReset implements LeaseHooks, AopInfrastructureBean {

	/** Create a participant for all sessions that Spring manages. */
	public SessionCacheReset() {
	}

	@Override
	public void acquired(LockLease lease) {
		clearCaches();
	}

	@Override
	public void entering(List<? extends ManagedLease> leases) {
		clearCaches();
	}

	@Override
	public void locked(LockLease lease) {
		clearCaches();
	}

	private static void clearCaches() {
		for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
			if (resource instanceof SqlSessionHolder holder) {
				holder.getSqlSession().clearCache();
			}
		}
	}

}
