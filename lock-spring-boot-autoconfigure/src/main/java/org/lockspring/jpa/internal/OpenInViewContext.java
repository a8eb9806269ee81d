package org.lockspring.jpa.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.hibernate.engine.spi.SessionImplementor;
import org.lockspring.backend.internal.CallerContext;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Protects open-in-view persistence contexts from the transactions that the library
 * begins for {@code once} and the {@code transaction} backend.
 * <ul>
 * <li>If the lock is busy or the work is done, the rollback detaches no entities.</li>
 * <li>Changes from before the lock, such as a bound form, are only flushed if the code
 * under the lock changes an entity, writes through the {@code EntityManager}, or opens a
 * writing transaction.</li>
 * </ul>
 * Supports Hibernate with {@code JpaTransactionManager}. An exception from the code under
 * the lock causes an ordinary rollback, which detaches all entities.
 *
 * @since 0.1.0
 */
public final class OpenInViewContext implements CallerContext, AopInfrastructureBean {

	/** Create a protection for all persistence contexts of the application. */
	public OpenInViewContext() {
	}

	@Override
	public List<Scope> protect() {
		List<Scope> scopes = new ArrayList<>();
		Map.copyOf(TransactionSynchronizationManager.getResourceMap()).forEach((factory, resource) -> {
			if (resource instanceof BorrowedContext borrowed) {
				scopes.add(borrowed.joinForLock());
			}
			else if (resource instanceof EntityManagerHolder holder && isBetweenTransactions(holder)
					&& holder.getEntityManager().getDelegate() instanceof SessionImplementor session) {
				scopes.add(BorrowedContext.borrow(factory, holder, session));
			}
		});
		return scopes;
	}

	@Override
	public boolean returnConnection() {
		return PersistenceContextRefresh.returnConnections();
	}

	private static boolean isBetweenTransactions(EntityManagerHolder holder) {
		// Whoever binds a subclass expects to find it again
		return holder.getClass() == EntityManagerHolder.class && !holder.isSynchronizedWithTransaction();
	}

}
