package org.lockspring.jpa.internal;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import org.apache.commons.logging.LogFactory;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.SessionFactory;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.lockspring.sql.internal.SessionTenant;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the tenants that Hibernate's resolver has given to open sessions. */
public final class HibernateTenants implements SessionTenant.Finder {

	@Override
	public List<SessionTenant> inTransaction() {
		List<SessionTenant> tenants = new ArrayList<>(0);
		for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
			if (resource instanceof EntityManagerHolder holder
					&& holder.getEntityManager().getDelegate() instanceof SessionImplementor session) {
				CurrentTenantIdentifierResolver<Object> resolver = session.getFactory()
					.getCurrentTenantIdentifierResolver();
				Object id = session.getTenantIdentifierValue();
				if (resolver != null && id != null && session.isJoinedToTransaction()) {
					tenants.add(new Tenant(session, session.getFactory(), resolver, id));
				}
			}
		}
		return tenants;
	}

	private record Tenant(Session session, SessionFactory factory, CurrentTenantIdentifierResolver<Object> resolver,
			Object id) implements SessionTenant {

		@Override
		public boolean isCurrent() {
			return this.id.equals(resolve());
		}

		@Override
		public boolean isReplaced() {
			Object current = resolve();
			return current != null && !current.equals(this.id);
		}

		private @Nullable Object resolve() {
			try {
				return this.resolver.resolveCurrentTenantIdentifier();
			}
			catch (RuntimeException ex) {
				LogFactory.getLog(HibernateTenants.class).debug("The thread has no tenant", ex);
				return null;
			}
		}

		@Override
		public void beforeStatements(Runnable listener) {
			this.session.addEventListeners(new Statements(listener));
		}

		@Override
		public void withConnection(Consumer<Connection> work) {
			try (Session own = this.factory.withOptions().tenantIdentifier(this.id).openSession()) {
				own.doWork(work::accept);
			}
		}

	}

	private record Statements(Runnable listener) implements SessionEventListener {

		@Override
		public void jdbcPrepareStatementStart() {
			this.listener.run();
		}

	}

}
