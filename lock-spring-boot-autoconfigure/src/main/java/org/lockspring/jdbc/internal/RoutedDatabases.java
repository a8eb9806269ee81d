package org.lockspring.jdbc.internal;

import java.sql.SQLException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

import org.springframework.jdbc.CannotGetJdbcConnectionException;

/**
 * Keeps something for each database behind a data source. There is only one, unless a
 * routing data source chooses a database for each tenant.
 */
public final class RoutedDatabases<T> {

	private static final Log logger = LogFactory.getLog(RoutedDatabases.class);

	private final DataSource dataSource;

	private final boolean routing;

	private final UnaryOperator<DataSource> connections;

	private final BiFunction<DataSource, DataSource, T> factory;

	private final Map<DataSource, Routed<T>> databases = Collections.synchronizedMap(new IdentityHashMap<>());

	/**
	 * Create an instance.
	 * @param connections maps a database to the data source of the library's own
	 * statements
	 * @param factory receives both data sources
	 */
	public RoutedDatabases(DataSource dataSource, UnaryOperator<DataSource> connections,
			BiFunction<DataSource, DataSource, T> factory) {
		this.dataSource = Routing.withoutProxies(dataSource);
		this.routing = Routing.isRouter(this.dataSource);
		this.connections = connections;
		this.factory = factory;
	}

	public boolean isRouting() {
		return this.routing;
	}

	public boolean hasRoute() {
		return Routing.hasRoute(this.dataSource);
	}

	/**
	 * Return the value for the database that the calling thread uses. Does not connect.
	 * @throws CannotGetJdbcConnectionException if the data source cannot choose one
	 */
	public T current() {
		DataSource target;
		try {
			target = this.routing ? Routing.target(this.dataSource) : this.dataSource;
		}
		catch (SQLException ex) {
			throw new CannotGetJdbcConnectionException("The routing DataSource has no database for this thread. "
					+ "Choose the tenant before you acquire the lock", ex);
		}
		return this.databases.computeIfAbsent(target, (found) -> {
			DataSource own = this.connections.apply(found);
			return new Routed<>(own, this.factory.apply(found, own));
		}).value();
	}

	public List<T> all() {
		return List.copyOf(this.databases.values()).stream().map(Routed::value).toList();
	}

	/** Close the connection pools that were created for the library. */
	@SuppressWarnings("ReferenceEquality") // a pool of our own is another object
	public void closePools() {
		this.databases.forEach((target, routed) -> {
			if (routed.connections() != target && routed.connections() instanceof AutoCloseable pool) {
				try {
					pool.close();
				}
				catch (Exception ex) {
					logger.debug("A connection pool of the locks cannot be closed", ex);
				}
			}
		});
	}

	private record Routed<T>(DataSource connections, T value) {
	}

}
