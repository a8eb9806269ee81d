package org.lockspring.sql.internal;

import java.sql.Connection;
import java.util.List;
import java.util.function.Consumer;

import org.springframework.aop.framework.AopInfrastructureBean;

/** The tenant that a persistence provider has chosen for the session of a transaction. */
public interface SessionTenant {

	/** Return whether a new session on this thread would get this tenant. */
	boolean isCurrent();

	/** Return whether the thread names a tenant, and it is another one. */
	boolean isReplaced();

	/** Call a listener before each later statement of the session. */
	void beforeStatements(Runnable listener);

	/** Use a new connection of this tenant, whichever one the thread has by then. */
	void withConnection(Consumer<Connection> work);

	/** Knows the sessions of one provider. */
	interface Finder extends AopInfrastructureBean {

		/** Return the tenants of the sessions in the thread's transaction. */
		List<SessionTenant> inTransaction();

	}

}
