package org.lockspring.r2dbc.internal;

import java.time.Duration;

import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionMetadata;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.TransactionDefinition;
import io.r2dbc.spi.ValidationDepth;
import io.r2dbc.spi.Wrapped;
import org.reactivestreams.Publisher;

/**
 * Notes whether the application has used a transaction, which the database cannot tell
 * after an explicit BEGIN. Checking a snapshot that does not exist would take one, and
 * the transaction would then overwrite what its inner transactions commit.
 */
final class WatchedConnection implements Connection, Wrapped<Connection> {

	private final Connection target;

	private volatile boolean used;

	WatchedConnection(Connection target) {
		this.target = target;
	}

	/** Return whether the application may have sent a statement on any connection. */
	static boolean mayBeUsed(Connection connection) {
		return !(connection instanceof WatchedConnection watched) || watched.used;
	}

	/** Return the connection for statements of the library. */
	static Connection unwatched(Connection connection) {
		return (connection instanceof WatchedConnection watched) ? watched.target : connection;
	}

	@Override
	public Connection unwrap() {
		this.used = true;
		return this.target;
	}

	@Override
	public Statement createStatement(String sql) {
		return unwrap().createStatement(sql);
	}

	@Override
	public Batch createBatch() {
		return unwrap().createBatch();
	}

	@Override
	public Publisher<Void> beginTransaction() {
		return this.target.beginTransaction();
	}

	@Override
	public Publisher<Void> beginTransaction(TransactionDefinition definition) {
		return this.target.beginTransaction(definition);
	}

	@Override
	public Publisher<Void> close() {
		return this.target.close();
	}

	@Override
	public Publisher<Void> commitTransaction() {
		return this.target.commitTransaction();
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
		return this.target.rollbackTransaction();
	}

	@Override
	public Publisher<Void> rollbackTransactionToSavepoint(String name) {
		return this.target.rollbackTransactionToSavepoint(name);
	}

	@Override
	public Publisher<Void> setAutoCommit(boolean autoCommit) {
		return this.target.setAutoCommit(autoCommit);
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
