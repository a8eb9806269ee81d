package org.lockspring.r2dbc.internal;

import java.time.Duration;
import java.util.Optional;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionMetadata;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.r2dbc.spi.Wrapped;
import org.lockspring.sql.internal.PlainSql;
import org.lockspring.sql.internal.SqlSyntax;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/**
 * Notes what the application does with a transaction, which the database cannot tell:
 * <ul>
 * <li>Whether it has used it. Checking a snapshot that does not exist would take one, and
 * the transaction would then overwrite what its inner transactions commit.</li>
 * <li>Whether it may have ended it, or undone a part of it.</li>
 * <li>When it may have taken its snapshot.</li>
 * </ul>
 */
final class WatchedConnection implements Connection, Wrapped<Connection> {

	private final Connection target;

	/** The connection that the application gets if it unwraps this one. */
	private final Connection wrapped;

	private final WatchedSnapshot snapshot;

	private volatile boolean used;

	private volatile boolean disturbed;

	private WatchedConnection(Connection target, Connection wrapped, SqlSyntax syntax) {
		this.target = target;
		this.wrapped = wrapped;
		this.snapshot = new WatchedSnapshot(target, syntax);
	}

	static Connection around(Connection connection, SqlSyntax syntax) {
		return new WatchedConnection(connection, connection, syntax);
	}

	/**
	 * Watch a connection only if it is a wrapper itself, and unwrap as it does. The
	 * application then reaches the driver's own interface, as for COPY, in the same way.
	 */
	static Optional<Connection> inPlaceOfPooled(Connection connection, SqlSyntax syntax) {
		return (connection instanceof Wrapped<?> pooled && pooled.unwrap() instanceof Connection wrapped)
				? Optional.of(new WatchedConnection(connection, wrapped, syntax)) : Optional.empty();
	}

	/** Return the snapshot of a connection's transaction; empty unless it is watched. */
	static Optional<WatchedSnapshot> snapshot(Connection connection) {
		return (connection instanceof WatchedConnection watched) ? Optional.of(watched.snapshot) : Optional.empty();
	}

	/** Return whether a connection is known to have had only plain queries and DML. */
	static boolean isUndisturbed(Connection connection) {
		return connection instanceof WatchedConnection watched && !watched.disturbed;
	}

	/** Return whether the application may have sent a statement on any connection. */
	static boolean mayBeUsed(Connection connection) {
		return !(connection instanceof WatchedConnection watched) || watched.used;
	}

	/**
	 * Create a statement of the library, which neither uses nor disturbs a connection.
	 */
	static Statement createOwnStatement(Connection connection, String sql) {
		if (connection instanceof WatchedConnection watched) {
			watched.snapshot.noteOwn();
			return watched.target.createStatement(sql);
		}
		return connection.createStatement(sql);
	}

	@Override
	public Connection unwrap() {
		this.used = true;
		this.snapshot.take();
		disturb();
		return this.wrapped;
	}

	/** Note a call that may end the transaction, and return its receiver. */
	private Connection disturb() {
		this.disturbed = true;
		return this.target;
	}

	@Override
	public Statement createStatement(String sql) {
		this.used = true;
		Statement statement = (PlainSql.isPlain(sql) ? this.target : disturb()).createStatement(sql);
		Mono<Void> check = this.snapshot.note(sql);
		return (check != null) ? new CheckedStatement(statement, check) : statement;
	}

	@Override
	public Batch createBatch() {
		this.used = true;
		return new WatchedBatch(disturb().createBatch(), this.snapshot);
	}

	@Override
	public Publisher<Void> beginTransaction() {
		return this.target.beginTransaction();
	}

	@Override
	public Publisher<Void> beginTransaction(TransactionDefinition definition) {
		this.snapshot.choose(definition.getAttribute(TransactionDefinition.ISOLATION_LEVEL));
		return this.target.beginTransaction(definition);
	}

	@Override
	public Publisher<Void> close() {
		return disturb().close();
	}

	@Override
	public Publisher<Void> commitTransaction() {
		return disturb().commitTransaction();
	}

	@Override
	public Publisher<Void> createSavepoint(String name) {
		return this.target.createSavepoint(name);
	}

	@Override
	public boolean isAutoCommit() {
		return this.target.isAutoCommit();
	}

	@Override
	public ConnectionMetadata getMetadata() {
		return this.target.getMetadata();
	}

	@Override
	public IsolationLevel getTransactionIsolationLevel() {
		return this.target.getTransactionIsolationLevel();
	}

	@Override
	public Publisher<Void> releaseSavepoint(String name) {
		return this.target.releaseSavepoint(name);
	}

	@Override
	public Publisher<Void> rollbackTransaction() {
		return disturb().rollbackTransaction();
	}

	@Override
	public Publisher<Void> rollbackTransactionToSavepoint(String name) {
		return disturb().rollbackTransactionToSavepoint(name);
	}

	@Override
	public Publisher<Void> setAutoCommit(boolean autoCommit) {
		return (autoCommit ? disturb() : this.target).setAutoCommit(autoCommit);
	}

	@Override
	public Publisher<Void> setLockWaitTimeout(Duration timeout) {
		return this.target.setLockWaitTimeout(timeout);
	}

	@Override
	public Publisher<Void> setStatementTimeout(Duration timeout) {
		return this.target.setStatementTimeout(timeout);
	}

	@Override
	public Publisher<Void> setTransactionIsolationLevel(IsolationLevel isolationLevel) {
		return this.target.setTransactionIsolationLevel(isolationLevel);
	}

	@Override
	public Publisher<Boolean> validate(ValidationDepth depth) {
		return this.target.validate(depth);
	}

}
