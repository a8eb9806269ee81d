package org.lockspring.r2dbc.internal;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import io.r2dbc.spi.ConnectionFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.fencing.FencingGuard;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;

/**
 * An open transaction of a {@link org.lockspring.r2dbc.FencedR2dbcTransactionManager},
 * which a lock can join.
 */
public final class FencedTransaction {

	private final TransactionSynchronizationManager chain;

	private final ConnectionFactory connectionFactory;

	private final FencingGuard guard;

	/** Spring's object for the transaction. A savepoint has another one. */
	private final Object transaction;

	private final ConnectionHolder holder;

	private final TransactionConnection connection;

	private final TransactionClaims claims;

	private final TransactionEnd end = new TransactionEnd();

	private final CompletableFuture<Void> removed = new CompletableFuture<>();

	private volatile @Nullable Throwable failureAfterCommit;

	public FencedTransaction(TransactionSynchronizationManager chain, ConnectionFactory connectionFactory,
			FencingGuard guard, R2dbcClaims claims, Object transaction, boolean readOnly, TransactionPlan plan) {
		this.chain = chain;
		this.connectionFactory = connectionFactory;
		this.guard = guard;
		this.transaction = transaction;
		this.holder = (ConnectionHolder) Objects.requireNonNull(chain.getResource(connectionFactory));
		this.connection = new TransactionConnection(this.holder.getConnection());
		this.claims = new TransactionClaims(claims, this.connection, readOnly, plan,
				all(chain).stream()
					.filter((outer) -> outer.guard.equals(guard) && outer.isOpen())
					.findFirst()
					.map(FencedTransaction::claims)
					.orElse(null));
	}

	/** Return the transactions of a chain, innermost first. */
	public static List<FencedTransaction> all(TransactionSynchronizationManager chain) {
		return (chain.getResource(Stack.class) instanceof Stack stack) ? stack.transactions() : List.of();
	}

	public void register() {
		if (!this.chain.hasResource(Stack.class)) {
			this.chain.bindResource(Stack.class, new Stack(new CopyOnWriteArrayList<>()));
		}
		all(this.chain).add(0, this);
	}

	public boolean is(Object transaction) {
		return this.transaction.equals(transaction);
	}

	boolean isOpen() {
		return !this.connection.isEnding();
	}

	/** Return whether the transaction is open and not suspended. */
	public boolean isCurrent() {
		return isOpen() && this.holder.equals(this.chain.getResource(this.connectionFactory));
	}

	public FencingGuard guard() {
		return this.guard;
	}

	public TransactionClaims claims() {
		return this.claims;
	}

	Optional<WatchedSnapshot> snapshot() {
		return WatchedConnection.snapshot(this.connection.get());
	}

	TransactionEnd end() {
		return this.end;
	}

	/**
	 * Wait for inner transactions that are ending. After a cancellation, Spring ends them
	 * concurrently with this one, although they share their state.
	 */
	Mono<Void> resumed() {
		return Flux.fromIterable(all(this.chain))
			.takeWhile((inner) -> !equals(inner))
			.filter((inner) -> !inner.isOpen())
			.concatMap((inner) -> Mono.fromFuture(inner.removed, true))
			.then();
	}

	/** Wait until nothing else uses the transaction, before its commit or rollback. */
	public Mono<Void> complete() {
		return Mono.defer(this.connection::end).then(resumed());
	}

	/** Note the commit, and fail if a successor may overwrite it. */
	public Mono<Void> committed() {
		return Mono.fromRunnable(this.claims::committed)
			.then(Mono.defer(this.claims::checkAfterCommit))
			.doOnError((ex) -> this.failureAfterCommit = ex);
	}

	/**
	 * Fail if it is too late for a rollback. Spring then tells its callbacks that the
	 * outcome is unknown.
	 */
	public Mono<Void> requireUncommitted() {
		return Mono.justOrEmpty(this.failureAfterCommit).flatMap(Mono::error);
	}

	public Mono<Void> rollback() {
		return this.claims.rollBack(Mono.defer(() -> Mono.from(this.connection.get().rollbackTransaction())));
	}

	/** Release the connection and then the locks. */
	public Mono<Void> cleanUp(Mono<Void> cleanup) {
		return Flux.concatDelayError(this.connection.restoreAutoCommit(), cleanup, this.end.release())
			.then()
			.doFinally((signal) -> {
				// Only now has Spring resumed the outer transaction
				all(this.chain).remove(this);
				this.removed.complete(null);
			});
	}

	/** End a transaction that Spring will never end. */
	public Mono<Void> abandon() {
		return Mono.defer(() -> !isOpen() ? Mono.empty()
				: Flux
					.concatDelayError(complete(), rollback(),
							cleanUp(Mono.defer(() -> Mono.from(this.connection.get().close()))))
					.then());
	}

	private record Stack(List<FencedTransaction> transactions) {
	}

}
