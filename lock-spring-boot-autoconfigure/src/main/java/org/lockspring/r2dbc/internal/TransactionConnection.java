package org.lockspring.r2dbc.internal;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import io.r2dbc.spi.Connection;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.sql.SqlText;
import reactor.core.publisher.Mono;

/**
 * Runs claims on the connection of a transaction, one at a time. A claim is never
 * cancelled, and the transaction ends after it, so that none reaches a connection that is
 * back in the pool.
 */
final class TransactionConnection {

	private final Connection connection;

	private final AtomicReference<CompletableFuture<Void>> last = new AtomicReference<>(CompletableFuture.allOf());

	private volatile boolean ending;

	/** Whether auto-commit must be restored; {@code null} if nobody has looked yet. */
	private volatile @Nullable Boolean autoCommitted;

	TransactionConnection(Connection connection) {
		this.connection = connection;
	}

	Connection get() {
		return this.connection;
	}

	Mono<Void> run(Supplier<Mono<Void>> statements) {
		Mono<Void> guarded = Mono.defer(() -> this.ending ? Mono.error(new LockUnavailableException(
				"The transaction ended before the fencing token was claimed in it. Let it wait for the locked call",
				null, true)) : statements.get());
		return enqueue(() -> guarded);
	}

	/** Run statements before the transaction ends, unless it is already ending. */
	Mono<Void> runUnlessEnding(Mono<Void> statements) {
		return enqueue(() -> this.ending ? Mono.empty() : statements);
	}

	/**
	 * Join the queue before choosing the statements, so that a concurrent {@link #end}
	 * waits for them.
	 */
	private Mono<Void> enqueue(Supplier<Mono<Void>> statements) {
		return Mono.deferContextual((context) -> {
			CompletableFuture<Void> done = new CompletableFuture<>();
			// As a value, a failure is not logged if the subscriber has cancelled
			return Mono
				.fromFuture(Mono.fromFuture(this.last.getAndSet(done))
					.then(statements.get())
					.materialize()
					.doOnNext((signal) -> done.complete(null))
					.contextWrite(context)
					.toFuture(), true)
				.<Void>dematerialize();
		});
	}

	/**
	 * Switch auto-commit off, as Spring does for JDBC. Some drivers leave it on during a
	 * transaction. After a rollback by the database, for example at a deadlock, each
	 * further statement would commit without a claim.
	 */
	Mono<Void> stayInTransaction(R2dbcSession session) {
		return Mono.defer(() -> (this.autoCommitted != null) ? Mono.empty()
				: session.hasRow(SqlText.FALLS_BACK_TO_AUTO_COMMIT)
					.doOnNext((on) -> this.autoCommitted = on)
					.flatMap((on) -> on ? Mono.from(this.connection.setAutoCommit(false)) : Mono.empty()));
	}

	/** Undo {@link #stayInTransaction}, which would commit what a failure has left. */
	Mono<Void> restoreAutoCommit() {
		return Mono.defer(() -> !Boolean.TRUE.equals(this.autoCommitted) ? Mono.empty()
				: Mono.from(this.connection.rollbackTransaction())
					.then(Mono.defer(() -> Mono.from(this.connection.setAutoCommit(true))))
					// The connection is broken, which must not hide the outcome
					.onErrorComplete());
	}

	boolean isEnding() {
		return this.ending;
	}

	/** Accept no further claim, and wait for those that are running. */
	Mono<Void> end() {
		this.ending = true;
		return Mono.fromFuture(Objects.requireNonNull(this.last.get()), true);
	}

}
