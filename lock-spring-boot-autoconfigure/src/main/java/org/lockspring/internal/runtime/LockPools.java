package org.lockspring.internal.runtime;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.backend.CallerContext;
import org.lockspring.internal.jdbc.DruidConnections;
import org.lockspring.jdbc.FencedDataSource;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Gives the locks a small connection pool of their own, derived from the application's
 * pool. If they shared that pool, critical sections could use up its connections, and the
 * renewals of their locks would wait for them.
 *
 * @param metadata provides the size of a pool
 * @param timeout how long to wait for a connection
 * @param contexts may keep an idle connection of the application's pool
 */
public record LockPools(DataSourcePoolMetadataProvider metadata, Duration timeout,
		ObjectProvider<CallerContext> contexts) implements UnaryOperator<DataSource> {

	/** Applications select these messages by their released category. */
	private static final Log logger = LogFactory.getLog("org.lockspring.autoconfigure.LockPools");

	private static final boolean HIKARI = ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource",
			LockPools.class.getClassLoader());

	/**
	 * Return a pool for the database of the application's data source, or that data
	 * source itself if no pool can be derived from it. A subclass or a wrapper may
	 * prepare its connections, for example with a schema, which a derived pool would not
	 * do.
	 */
	@Override
	public DataSource apply(DataSource application) {
		DataSource pool = derive(application, this.timeout);
		if (pool.equals(application)
				&& !(application instanceof AbstractDriverBasedDataSource || application instanceof EmbeddedDatabase)) {
			checkSharedPool(application);
			return new SharedPool(application, this.contexts);
		}
		return pool;
	}

	/** As {@link #apply}, for locks that can do without a pool of their own. */
	public static DataSource derive(DataSource application, Duration timeout) {
		DataSource pool = (application instanceof FencedDataSource fenced) ? fenced.getWrappedObject() : application;
		return (HIKARI && HikariPool.isOriginOf(pool)) ? HikariPool.derivedFrom(pool, timeout) : application;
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

	/**
	 * Code that needs HikariCP, in a class that is loaded only if HikariCP is present.
	 */
	private static final class HikariPool {

		private static final int SIZE = 5;

		private static final long MIN_TIMEOUT_MILLIS = 250;

		/** Every connection to an unnamed H2 database opens a database of its own. */
		private static final Pattern PRIVATE_DATABASE = Pattern.compile("jdbc:h2:mem:(;.*)?");

		static boolean isOriginOf(DataSource application) {
			if (DruidConnections.isPlainPool(application)) {
				return !PRIVATE_DATABASE.matcher(new DruidConnections(application).url()).matches();
			}
			return application instanceof HikariDataSource pool && pool.getClass() == HikariDataSource.class
					&& !PRIVATE_DATABASE.matcher(String.valueOf(pool.getJdbcUrl())).matches();
		}

		/**
		 * Copy the settings of the pool. Its credentials are read from it each time,
		 * because they may change while the application runs. The new pool connects when
		 * the first lock is acquired.
		 */
		static DataSource derivedFrom(DataSource application, Duration timeout) {
			HikariDataSource pool;
			if (application instanceof HikariDataSource origin) {
				pool = new DerivedPool(origin);
				origin.copyStateTo(pool);
			}
			else {
				pool = new HikariDataSource();
				pool.setDataSource(new DruidConnections(application));
			}
			pool.setPoolName((pool.getPoolName() != null) ? pool.getPoolName() + "-locks" : "locks");
			pool.setRegisterMbeans(false);
			pool.setMaximumPoolSize(SIZE);
			pool.setMinimumIdle(0);
			pool.setIdleTimeout(Duration.ofMinutes(1).toMillis());
			pool.setConnectionTimeout(
					Math.min(pool.getConnectionTimeout(), Math.max(MIN_TIMEOUT_MILLIS, timeout.toMillis())));
			pool.setInitializationFailTimeout(-1);
			pool.setLeakDetectionThreshold(0);
			pool.setAutoCommit(true);
			pool.setReadOnly(false);
			// No isolation level: behind a proxy, it would stay on the application's
			// sessions
			return pool;
		}

	}

	/**
	 * Takes over the credentials of its origin. It keeps no minimum of connections, so it
	 * connects only for a caller. HikariCP has a provider of credentials only since
	 * version 7.
	 */
	private static final class DerivedPool extends HikariDataSource {

		private final HikariDataSource origin;

		DerivedPool(HikariDataSource origin) {
			this.origin = origin;
		}

		@Override
		public Connection getConnection() throws SQLException {
			copyCredentials();
			return super.getConnection();
		}

		private void copyCredentials() {
			// Repeated, in case they change between the two reads
			while (!Objects.equals(getUsername(), this.origin.getUsername())
					|| !Objects.equals(getPassword(), this.origin.getPassword())) {
				setUsername(this.origin.getUsername());
				setPassword(this.origin.getPassword());
			}
		}

	}

	/** The application's pool. Requests that keep an idle connection could exhaust it. */
	private static final class SharedPool extends DelegatingDataSource {

		private final Supplier<List<CallerContext>> contexts;

		SharedPool(DataSource application, ObjectProvider<CallerContext> contexts) {
			super(application);
			this.contexts = SingletonSupplier.of(() -> contexts.stream().toList());
		}

		@Override
		public Connection getConnection() throws SQLException {
			// Other threads, such as those of renewals, must not wait for the bean
			// factory
			if (!TransactionSynchronizationManager.getResourceMap().isEmpty()) {
				this.contexts.get().forEach(CallerContext::returnConnection);
			}
			return super.getConnection();
		}

	}

}
