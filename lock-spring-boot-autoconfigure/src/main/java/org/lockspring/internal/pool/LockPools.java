package org.lockspring.internal.pool;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.backend.CallerContext;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Gives the locks a small connection pool of their own, derived from the application's
 * pool. If they shared that pool, critical sections could use up its connections, and the
 * renewals of their locks would wait for them.
 *
 * @param pools derives the pool
 * @param metadata provides the size of a pool
 * @param timeout how long to wait for a connection
 * @param contexts may keep an idle connection of the application's pool
 */
public record LockPools(DerivedPools pools, DataSourcePoolMetadataProvider metadata, Duration timeout,
		ObjectProvider<CallerContext> contexts) implements UnaryOperator<DataSource> {

	/** Applications select these messages by their released category. */
	private static final Log logger = LogFactory.getLog("org.lockspring.autoconfigure.LockPools");

	/**
	 * Return a pool for the database of the application's data source, or that data
	 * source itself if no pool can be derived from it. A subclass or a wrapper may
	 * prepare its connections, for example with a schema, which a derived pool would not
	 * do.
	 */
	@Override
	public DataSource apply(DataSource application) {
		DataSource pool = this.pools.derive(application, this.timeout);
		if (pool.equals(application)
				&& !(application instanceof AbstractDriverBasedDataSource || application instanceof EmbeddedDatabase)) {
			checkSharedPool(application);
			return new SharedPool(application, this.contexts, this.pools);
		}
		return pool;
	}

	private void checkSharedPool(DataSource application) {
		DataSourcePoolMetadata pool = this.metadata.getDataSourcePoolMetadata(application);
		if (pool != null && Integer.valueOf(1).equals(pool.getMax())) {
			throw new InvalidLockDefinitionException("The DataSource " + application.getClass().getName(),
					"its pool of one connection has none left for a lock while a transaction is open",
					"Let the pool have 2 connections or more, or give the locks a DataSource bean of their own, "
							+ "marked with @LockDataSource");
		}
		logger.info(("Locks share the connections of the application's %s, because no pool can be derived from it. "
				+ "Critical sections that use up its connections lose their locks, and open transactions that do so get none. "
				+ "To prevent this, give the locks " + "a DataSource bean of their own, marked with @LockDataSource")
			.formatted(application.getClass().getName()));
	}

	/** The application's pool. Requests that keep an idle connection could exhaust it. */
	private static final class SharedPool extends DelegatingDataSource {

		private final Supplier<List<CallerContext>> contexts;

		private final DerivedPools pools;

		SharedPool(DataSource application, ObjectProvider<CallerContext> contexts, DerivedPools pools) {
			super(application);
			this.pools = pools;
			this.contexts = SingletonSupplier.of(() -> contexts.stream().toList());
		}

		@Override
		public Connection getConnection() throws SQLException {
			// Other threads, such as those of renewals, must not wait for the bean
			// factory
			if (!TransactionSynchronizationManager.getResourceMap().isEmpty()) {
				this.contexts.get().forEach(CallerContext::returnConnection);
			}
			this.pools.resumeIfClosing(obtainTargetDataSource());
			return super.getConnection();
		}

	}

}
