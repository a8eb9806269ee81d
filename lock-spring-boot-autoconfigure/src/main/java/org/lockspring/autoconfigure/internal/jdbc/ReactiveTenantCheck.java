package org.lockspring.autoconfigure.internal.jdbc;

import javax.sql.DataSource;

import io.micrometer.context.ContextRegistry;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.core.LockBackends;
import org.lockspring.core.internal.section.ReactiveLeaseAccessor;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.report.StartCheck;
import org.lockspring.jdbc.JdbcLockBackend;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.ClassUtils;

/**
 * Refuses reactive methods that would lock in a router's default database, because their
 * tenant cannot reach the thread that asks for the lock.
 *
 * @param database the data source of the backend 'jdbc'
 * @param automatic whether Reactor propagates the context automatically
 */
record ReactiveTenantCheck(DataSource database, LockBackends backends,
		ObjectProvider<LockDefinitionValidator> definitions, boolean automatic,
		Reporter reporter) implements StartCheck {

	@Override
	public void check(Mistakes mistakes) {
		if (PoolWrappers.routes(this.database)) {
			this.definitions.ifAvailable((locked) -> mistakes.checkEach(locked.reactiveMethods(), this::checkMethod));
		}
	}

	private void checkMethod(LockedMethod method) {
		if (method.requests().anyMatch((request) -> this.backends.get(request.mode()) instanceof JdbcLockBackend)
				&& !(ClassUtils.isPresent("io.micrometer.context.ContextRegistry", getClass().getClassLoader())
						&& Propagation.mayCarryTenant(this.automatic))) {
			this.reporter.refuse(Risk.TENANT_NOT_PROPAGATED, method.toString(),
					"it is reactive, and no tenant is propagated, so it locks in the router's default database. "
							+ "Callers that lock in the databases of their tenants are not excluded",
					"Add io.micrometer:context-propagation, register a ThreadLocalAccessor for the tenant before the "
							+ "application starts, and set spring.reactor.context-propagation=auto. Or keep all locks in "
							+ "one database, whose DataSource bean has @LockDataSource");
		}
	}

	private static final class Propagation {

		/**
		 * Libraries register their own accessors. That of Spring Security may carry the
		 * tenant, but is no sign that the application propagates anything.
		 */
		static boolean mayCarryTenant(boolean automatic) {
			return ContextRegistry.getInstance()
				.getThreadLocalAccessors()
				.stream()
				.filter((accessor) -> !accessor.key().toString().startsWith("micrometer.")
						&& !(accessor instanceof ReactiveLeaseAccessor))
				.anyMatch((accessor) -> !accessor.getClass().getName().startsWith("org.springframework.security.")
						|| automatic);
		}

	}

}
