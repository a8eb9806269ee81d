package org.lockspring.autoconfigure.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.internal.CallerContext;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.beans.factory.ObjectProvider;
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
 * @param timeout how long to wait for a connection
 * @param contexts may keep an idle connection of the application's pool
 * @param named whether a property names the backend. If it is only the fallback, the
 * application may never use it
 * @param routed whether a router chooses the database
 */
record LockPools(DerivedPools pools, Duration timeout, ObjectProvider<CallerContext> contexts, Reporter reporter,
		boolean named, boolean routed) implements UnaryOperator<DataSource> {

	/** The drivers' own data sources, which open a connection for each request. */
	private static final Set<String> UNPOOLED = Set.of("org.postgresql.ds.PGSimpleDataSource",
			"org.h2.jdbcx.JdbcDataSource", "com.mysql.cj.jdbc.MysqlDataSource", "org.mariadb.jdbc.MariaDbDataSource",
			"oracle.jdbc.pool.OracleDataSource", "oracle.jdbc.datasource.impl.OracleDataSource",
			"com.microsoft.sqlserver.jdbc.SQLServerDataSource");

	/**
	 * Return a pool for the database of the application's data source, or that data
	 * source itself if no pool can be derived from it. A subclass or an unknown wrapper
	 * may prepare its connections, for example with a schema, which a derived pool would
	 * not do.
	 */
	@Override
	public DataSource apply(DataSource application) {
		DataSource pool = this.pools.derive(application, this.timeout);
		if (!pool.equals(application) || hasNoPool(application)) {
			return pool;
		}
		Report report = sharedPool(application);
		if (this.named) {
			this.reporter.report(report);
		}
		return new SharedPool(application, this.contexts, this.pools, () -> this.reporter.report(report));
	}

	private static boolean hasNoPool(DataSource dataSource) {
		DataSource outer = PoolWrappers.beneath(dataSource);
		return outer instanceof AbstractDriverBasedDataSource || outer instanceof EmbeddedDatabase
				|| UNPOOLED.contains(outer.getClass().getName())
				|| PoolWrappers.wrapped(outer).filter(LockPools::hasNoPool).isPresent();
	}

	/** With a router it is a warning, because one pool would move the tenants' locks. */
	private Report sharedPool(DataSource wrapper) {
		return new Report(Risk.SHARED_POOL, !this.routed, "The backend 'jdbc'",
				("its locks share the application's connections, because the DataSource (%s) is no plain "
						+ "HikariCP or Druid pool, which they could copy. While that pool is full, "
						+ "locks are not renewed, so two holders can run at once, and open transactions get no lock")
					.formatted((this.routed ? wrapper : PoolWrappers.beneath(wrapper)).getClass().getName()),
				"Declare a second pool for the same database and schema: @Bean(defaultCandidate = false) "
						+ "@LockDataSource DataSource lockDataSource(DataSourceProperties properties) { return "
						+ "properties.initializeDataSourceBuilder().build(); }. It ignores spring.datasource.hikari.*, so "
						+ "repeat a schema that is set there. If the DataSource chooses a tenant, the new pool moves the "
						+ "locks, so stop all instances for the change")
			.named("jdbc");
	}

	/** The application's pool. Requests that keep an idle connection could exhaust it. */
	private static final class SharedPool extends DelegatingDataSource {

		private final Supplier<List<CallerContext>> contexts;

		private final DerivedPools pools;

		/** Stays until it succeeds, so that every lock is refused. */
		private volatile @Nullable Runnable onFirstUse;

		SharedPool(DataSource application, ObjectProvider<CallerContext> contexts, DerivedPools pools,
				Runnable onFirstUse) {
			super(application);
			this.onFirstUse = onFirstUse;
			this.pools = pools;
			this.contexts = SingletonSupplier.of(() -> contexts.stream().toList());
		}

		@Override
		public Connection getConnection() throws SQLException {
			Runnable first = this.onFirstUse;
			if (first != null) {
				first.run();
				this.onFirstUse = null;
			}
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
