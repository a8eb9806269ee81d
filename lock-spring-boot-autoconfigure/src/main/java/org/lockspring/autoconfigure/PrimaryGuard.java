package org.lockspring.autoconfigure;

import java.util.List;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.sql.LockTables;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;

/**
 * The guard of the primary database, in an application that declares JDBC guards itself.
 * It is no {@link FencingGuard} bean, because the application may inject its own by type.
 *
 * @param sendersOnly whether the application's own locks belong to transactions, and need
 * no guard
 */
record PrimaryGuard(JdbcFencingGuard guard, ObjectProvider<JdbcFencingGuard> declared, boolean sendersOnly,
		ReadOnlyExemption readOnly) implements AutoCloseable, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(PrimaryGuard.class);

	static JdbcFencingGuard create(LockProperties properties, BeanFactory beanFactory, LockBackends backends) {
		LockProperties.Fencing fencing = properties.fencing();
		LockBackend origin = backends.correctness();
		return new JdbcFencingGuard(fencing.jdbc().resolve(beanFactory), beanFactory.getBean(LockTables.class),
				(origin != null) ? origin.name() : "none", fencing.claimTimeout(), fencing.jdbc().retention());
	}

	/** Return those of the application's guards that apply to the calling thread. */
	List<FencingGuard> applicable(List<FencingGuard> guards) {
		return (guards.contains(this.guard) && this.readOnly.appliesTo(this.guard))
				? guards.stream().filter((other) -> !other.equals(this.guard)).toList() : guards;
	}

	/** Return the guard if it is needed and can work. Connects to the databases. */
	Stream<FencingGuard> unlessDeclared() {
		// A routing data source may have no database for this thread
		if (!this.guard.supportsProbe() || this.declared.stream().anyMatch(this.guard::guardsSameDatabaseAs)) {
			return Stream.empty();
		}
		if (this.sendersOnly) {
			return Stream.of(new SenderOnlyGuard(this.guard));
		}
		// An application that writes only to its other databases must keep working
		try {
			if (this.guard.hasTable()) {
				return Stream.of(this.guard);
			}
			logger.warn("The primary database is not fenced, because "
					+ this.guard.describeMissingTable("a holder that has stalled can still write there")
					+ ". Then restart the application");
		}
		catch (InvalidLockDefinitionException ex) {
			logger.warn("The primary database is not fenced. " + ex.getMessage());
		}
		return Stream.empty();
	}

	@Override
	public void close() {
		this.guard.close();
	}

}
