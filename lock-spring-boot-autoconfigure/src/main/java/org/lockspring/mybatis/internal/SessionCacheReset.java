package org.lockspring.mybatis.internal;

import org.lockspring.LockLease;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.ManagedLease;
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
public final class SessionCacheReset implements LeaseParticipant, AopInfrastructureBean {

	/** Create a participant for all sessions that Spring manages. */
	public SessionCacheReset() {
	}

	@Override
	public void acquired(ManagedLease lease) {
		locked(lease);
	}

	@Override
	public void entering(ManagedLease lease) {
		locked(lease);
	}

	@Override
	public void locked(LockLease lease) {
		for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
			if (resource instanceof SqlSessionHolder holder) {
				holder.getSqlSession().clearCache();
			}
		}
	}

}
