package org.lockspring.jdbc.internal.transaction;

import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.Routing;
import org.lockspring.sql.internal.SessionTenant;

import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The tenant with which the transaction of a run has begun.
 *
 * @param route the database that a router has chosen; {@code null} if none is known
 * @param sessions the tenants that a persistence provider has chosen
 */
record RunTenant(DataSource dataSource, @Nullable DataSource route, List<SessionTenant> sessions) {

	/** Return the tenant of the transaction that the thread has just begun. */
	static RunTenant of(DataSource dataSource, SessionTenant.Finder sessions) {
		return new RunTenant(dataSource, route(dataSource), sessions.inTransaction());
	}

	private static @Nullable DataSource route(DataSource dataSource) {
		try {
			return Routing.isPossible(dataSource) ? Routing.forWriting(() -> Routing.innermost(dataSource)) : null;
		}
		catch (SQLException ex) {
			LogFactory.getLog(RunTenant.class).debug("The thread has no database", ex);
			return null;
		}
	}

	/** Return whether the library can see a change of the tenant. */
	boolean isVisible() {
		return this.route != null || !this.sessions.isEmpty();
	}

	/** Return whether a new transaction on this thread would have this tenant. */
	boolean isCurrent() {
		return hasRoute() && this.sessions.stream().allMatch(SessionTenant::isCurrent);
	}

	private boolean hasRoute() {
		return this.route == null || this.route.equals(route(this.dataSource));
	}

	/** Return whether a router names another database for this thread. */
	boolean isRerouted() {
		DataSource current = (this.route != null) ? route(this.dataSource) : null;
		return current != null && !current.equals(this.route);
	}

	/** Use the database of this tenant, whichever one the thread has by now. */
	void connect(Consumer<DataSource> work) {
		if (this.route != null && !hasRoute()) {
			work.accept(this.route);
		}
		else if (this.sessions.isEmpty()) {
			work.accept(this.dataSource);
		}
		else {
			this.sessions.get(0)
				.withConnection((connection) -> work.accept(new SingleConnectionDataSource(connection, true)));
		}
	}

}
