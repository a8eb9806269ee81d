package org.lockspring.r2dbc;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import io.r2dbc.spi.ConnectionFactory;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * An open transaction of a {@link FencedR2dbcTransactionManager}, which a lock can join.
 */
final class FencedTransaction {

	private final TransactionSynchronizationManager chain;

	private final ConnectionFactory connectionFactory;

	private final R2dbcFencingGuard guard;

	/** Spring's object for the transaction. A savepoint has another one. */
	private final Object transaction;

	private final ConnectionHolder holder;

	private final TransactionConnection connection;

	private final TransactionClaims claims;

	private final TransactionEnd end = new TransactionEnd();

	private final CompletableFuture<Void> removed = new CompletableFuture<>();

	FencedTransaction(TransactionSynchronizationManager chain, ConnectionFactory connectionFactory,
			R2dbcFencingGuard guard, Object transaction, boolean readOnly) {
		this.chain = chain;
		this.connectionFactory = connectionFactory;
		this.guard = guard;
		this.transaction = transaction;
		this.holder = (ConnectionHolder) Objects.requireNonNull(chain.getResource(connectionFactory));
		this.connection = new TransactionConnection(this.holder.getConnection());
		this.claims = new TransactionClaims(guard, this.connection, readOnly,
				all(chain).stream()
					.filter((outer) -> outer.guard.equals(guard) && outer.isOpen())
					.findFirst()
					.map(FencedTransaction::claims)
					.orElse(null));
	}

	/** Return the transactions of a chain, innermost first. */
	static List<FencedTransaction> all(TransactionSynchronizationManager chain) {
		return (chain.getResource(Stack.class) instanceof Stack stack) ? stack.transactions() : List.of();
	}

	void register() {
		if (!this.chain.hasResource(Stack.class)) {
			this.chain.bindResource(Stack.class, new Stack(new CopyOnWriteArrayList<>()));
		}
		all(this.chain).add(0, this);
	}

	boolean is(Object transaction) {
		return this.transaction.equals(transaction);
	}

	boolean isOpen() {
		return !this.connection.isEnding();
	}

	/** Return whether the transaction is open and not suspended. */
	boolean isCurrent() {
		return isOpen() && this.holder.equals(this.chain.getResource(this.connectionFactory));
	}

	R2dbcFencingGuard guard() {
		return this.guard;
	}

	TransactionClaims claims() {
		return this.claims;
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
	Mono<Void> complete() {
		return Mono.defer(this.connection::end).then(resumed());
	}

	Mono<Void> rollback() {
		return Mono.defer(() -> Mono.from(this.connection.get().rollbackTransaction()));
	}

	/** Release the connection and then the locks. */
	Mono<Void> cleanUp(Mono<Void> cleanup) {
		return Flux.concatDelayError(this.connection.restoreAutoCommit(), cleanup, this.end.release())
			.then()
			.doFinally((signal) -> {
				// Only now has Spring resumed the outer transaction
				all(this.chain).remove(this);
				this.removed.complete(null);
			});
	}

	/** End a transaction that Spring will never end. */
	Mono<Void> abandon() {
		return Mono.defer(() -> !isOpen() ? Mono.empty()
				: Flux
					.concatDelayError(complete(), rollback(), this.claims.rolledBack(),
							cleanUp(Mono.defer(() -> Mono.from(this.connection.get().close()))))
					.then());
	}

	private record Stack(List<FencedTransaction> transactions) {
	}

}
