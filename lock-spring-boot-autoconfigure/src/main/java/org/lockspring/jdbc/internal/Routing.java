package org.lockspring.jdbc.internal;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;

import javax.sql.DataSource;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.PrivateMember;

import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * The routers, proxies and pools that the library knows. Behind any other data source,
 * the database can depend on the calling thread. No method connects.
 */
public final class Routing {

	public static final String DYNAMIC_ROUTER = "com.baomidou.dynamic.datasource.ds.AbstractRoutingDataSource";

	public static final String DYNAMIC_TARGET = "com.baomidou.dynamic.datasource.ds.ItemDataSource";

	/** Pools and drivers, by name because they are optional. A subclass may route. */
	private static final Set<String> SINGLE = Set.of("com.zaxxer.hikari.HikariDataSource",
			"org.apache.commons.dbcp2.BasicDataSource", "org.apache.tomcat.jdbc.pool.DataSource",
			"org.postgresql.ds.PGSimpleDataSource", "org.h2.jdbcx.JdbcDataSource",
			DriverManagerDataSource.class.getName(), SimpleDriverDataSource.class.getName());

	private Routing() {
	}

	/** Return {@code true} unless the data source is known to write to one database. */
	public static boolean isPossible(DataSource dataSource) {
		DataSource target = withoutProxies(dataSource);
		return !(SINGLE.contains(target.getClass().getName()) || target instanceof EmbeddedDatabase
				|| DruidConnections.isPlainPool(target));
	}

	/** Remove the proxies that have no influence on the database of a write. */
	public static DataSource withoutProxies(DataSource dataSource) {
		if (dataSource instanceof FencedBean bean) {
			// The property has always decided where the entries of some routers are
			FencedDataSource fenced = bean.fencedDataSource();
			return withoutProxies(fenced.isRequested() ? fenced : fenced.getWrappedObject());
		}
		if (dataSource instanceof TransactionAwareDataSourceProxy
				|| dataSource instanceof LazyConnectionDataSourceProxy) {
			return withoutProxies(Objects.requireNonNull(((DelegatingDataSource) dataSource).getTargetDataSource()));
		}
		if (dataSource instanceof InfrastructureProxy proxy && proxy.getWrappedObject() instanceof DataSource wrapped) {
			DataSource target = withoutProxies(wrapped);
			// Such a router may choose the schema in which other instances have their
			// entries
			return (target instanceof AbstractRoutingDataSource
					&& !connectsAs(AbstractRoutingDataSource.class.getName(), target)) ? dataSource : target;
		}
		return dataSource.getClass().getName().equals(DYNAMIC_TARGET)
				? withoutProxies(ask(dataSource, "getRealDataSource")) : dataSource;
	}

	/** Return whether a data source tells which other one it chooses. */
	public static boolean isRouter(DataSource dataSource) {
		return dataSource instanceof AbstractRoutingDataSource || connectsAs(DYNAMIC_ROUTER, dataSource);
	}

	private static boolean connectsAs(String type, DataSource dataSource) {
		Method method = ReflectionUtils.findMethod(dataSource.getClass(), "getConnection");
		return method != null && method.getDeclaringClass().getName().equals(type);
	}

	/**
	 * Return the data source that the calling thread writes to, behind known routers and
	 * proxies.
	 * @throws SQLException if a router cannot choose one
	 */
	public static DataSource target(DataSource dataSource) throws SQLException {
		return forWriting(() -> chosen(dataSource));
	}

	private static DataSource chosen(DataSource dataSource) {
		DataSource target = withoutProxies(dataSource);
		if (!isRouter(target)) {
			return target;
		}
		PrivateMember choice = (target instanceof AbstractRoutingDataSource) ? PrivateMember.ROUTED_DATA_SOURCE
				: PrivateMember.DYNAMIC_DATA_SOURCE;
		return chosen((DataSource) choice.get(target)
			.orElseThrow(() -> new IllegalStateException(target.getClass().getName() + " names no database")));
	}

	/**
	 * Return the data source of the calling thread, also behind wrappers that may change
	 * its connections.
	 * @throws RuntimeException if a router cannot choose one
	 */
	public static DataSource innermost(DataSource dataSource) {
		DataSource target = chosen(dataSource);
		DataSource inner = (target instanceof DelegatingDataSource wrapper) ? wrapper.getTargetDataSource() : null;
		return (inner != null) ? innermost(inner) : target;
	}

	/** Return whether a data source has a database for the calling thread. */
	public static boolean hasRoute(DataSource dataSource) {
		try {
			forWriting(() -> innermost(dataSource));
			return true;
		}
		catch (SQLException ex) {
			return false;
		}
	}

	private static DataSource ask(DataSource dataSource, String name) {
		Method method = Objects.requireNonNull(ReflectionUtils.findMethod(dataSource.getClass(), name));
		return (DataSource) Objects.requireNonNull(ReflectionUtils.invokeMethod(method, dataSource));
	}

	/**
	 * Open a connection, or choose a database, as if the caller's transaction could
	 * write. A routing data source may choose a replica for a read-only transaction.
	 * @throws SQLException with the state "not connected", for any failure but a refusal
	 */
	public static <T> T forWriting(Callable<T> opening) throws SQLException {
		boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
		TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
		try {
			return opening.call();
		}
		catch (InvalidLockDefinitionException ex) {
			throw ex;
		}
		catch (Exception ex) {
			throw new SQLTransientConnectionException(ex.getMessage(), "08001", ex);
		}
		finally {
			TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
		}
	}

}
