package org.lockspring.r2dbc.internal;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.ConnectionMetadata;
import io.r2dbc.spi.IsolationLevel;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.internal.Memo;
import org.lockspring.internal.Timeouts;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDatabase;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.SqlSyntax;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

import org.springframework.r2dbc.core.binding.BindMarkersFactory;
import org.springframework.r2dbc.core.binding.BindMarkersFactoryResolver;
import org.springframework.r2dbc.core.binding.BindMarkersFactoryResolver.NoBindMarkersFactoryException;
import org.springframework.transaction.TransactionDefinition;

/**
 * Lends connections, and finds the dialect of each, since a routing factory has several
 * databases.
 */
final class R2dbcDatabases {

	private final ConnectionFactory connectionFactory;

	private final LockTables tables;

	private final Map<List<String>, Optional<Syntax>> known = new ConcurrentHashMap<>();

	R2dbcDatabases(ConnectionFactory connectionFactory, LockTables tables) {
		this.connectionFactory = connectionFactory;
		this.tables = tables;
	}

	/**
	 * Return a session on a connection. Sends nothing.
	 * @throws InvalidLockDefinitionException if its database is not supported
	 */
	R2dbcSession session(Connection connection) {
		Syntax syntax = syntax(connection).orElseThrow(() -> new InvalidLockDefinitionException(
				"The R2DBC database '" + connection.getMetadata().getDatabaseProductName() + "'",
				"its dialect cannot fence reactive transactions, so no lock with mode = CORRECTNESS is granted",
				"If no lock protects data in it, set lock.fencing.r2dbc.enabled=false. Otherwise, write that data "
						+ "through JDBC, or move it to PostgreSQL, MySQL or MariaDB"));
		return new R2dbcSession(connection, syntax.database(), syntax.markers());
	}

	/**
	 * Return the connection for a new transaction, watched if its database needs that.
	 * @param isolation the level that the transaction asks for, as Spring numbers them
	 */
	Connection watch(Connection connection, int isolation) {
		SqlDialect dialect = syntax(connection).map((syntax) -> syntax.database().dialect()).orElse(null);
		if (dialect != null && dialect.has(SqlTrait.SNAPSHOT_AT_FIRST_READ)) {
			return WatchedConnection.around(connection,
					(dialect.supports("MySQL") || dialect.supports("MariaDB")) ? SqlSyntax.MYSQL : SqlSyntax.OTHER);
		}
		if (dialect == null || !dialect.supports("PostgreSQL")) {
			return connection;
		}
		// Without a pool, the application may cast a connection to the driver's interface
		boolean repeatable = (isolation == TransactionDefinition.ISOLATION_DEFAULT)
				? IsolationLevel.REPEATABLE_READ.equals(connection.getTransactionIsolationLevel())
				: isolation == TransactionDefinition.ISOLATION_REPEATABLE_READ;
		return WatchedConnection.inPlaceOfPooled(connection, SqlSyntax.POSTGRESQL)
			.orElseGet(() -> repeatable ? WatchedConnection.around(connection, SqlSyntax.POSTGRESQL) : connection);
	}

	private Optional<Syntax> syntax(Connection connection) {
		ConnectionMetadata metadata = connection.getMetadata();
		String product = String.valueOf(metadata.getDatabaseProductName());
		String version = String.valueOf(metadata.getDatabaseVersion());
		// One driver reports the distribution of the server as its product
		return Memo.in(this.known, List.of(product, version),
				(key) -> find(new Product(product), version).or(() -> find(this.connectionFactory, version)));
	}

	private Optional<Syntax> find(ConnectionFactory named, String version) {
		try {
			SqlDatabase database = this.tables.in(named.getMetadata().getName(), version);
			return database.dialect().text(SqlText.FENCE_CLAIM).isEmpty() ? Optional.empty()
					: Optional.of(new Syntax(database, BindMarkersFactoryResolver.resolve(named)));
		}
		catch (InvalidLockDefinitionException | NoBindMarkersFactoryException | UnsupportedOperationException ex) {
			// The last one comes from a routing factory without a default
			return Optional.empty();
		}
	}

	private record Syntax(SqlDatabase database, BindMarkersFactory markers) {
	}

	/** Spring finds bind markers by the name of a connection factory. */
	private record Product(String name) implements ConnectionFactory {

		@Override
		public ConnectionFactoryMetadata getMetadata() {
			return this::name;
		}

		@Override
		public Publisher<? extends Connection> create() {
			return Mono.error(new UnsupportedOperationException());
		}

	}

	/** After a timeout, the statements still end before the connection is released. */
	Mono<Void> withConnection(Duration timeout, Function<Connection, Mono<Void>> statements) {
		return limit(
				Mono.usingWhen(
						Mono.defer(() -> Mono.from(this.connectionFactory.create())).map(TransactionConnection::new),
						(connection) -> connection.run(() -> statements.apply(connection.get())),
						(connection) -> connection.end().then(Mono.defer(() -> Mono.from(connection.get().close())))),
				timeout);
	}

	static Mono<Void> limit(Mono<Void> statements, Duration timeout) {
		return statements.timeout(Mono.fromFuture(() -> Timeouts.after(timeout)),
				Mono.error(() -> new TimeoutException("No response within " + timeout.toMillis() + " ms")));
	}

}
