package org.lockspring.r2dbc;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.R2dbcException;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.r2dbc.internal.FencedTransaction;
import org.lockspring.r2dbc.internal.R2dbcClaims;
import org.lockspring.r2dbc.internal.TransactionClaims;
import org.lockspring.r2dbc.internal.TransactionPlan;
import org.lockspring.transaction.internal.WatchedCommits;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.core.InfrastructureProxy;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;

/**
 * Fences the reactive transactions that begin under a lock in CORRECTNESS.
 * <ol>
 * <li>The first statement of a transaction claims the fencing tokens of the chain's
 * leases. It waits for the transactions of older holders. If the guard refuses a token,
 * the transaction does not begin.</li>
 * <li>Before the commit, the leases must still be valid, and the tokens are claimed
 * again, because an error or a rollback to a savepoint may have undone the first claim.
 * Otherwise, the transaction rolls back. On PostgreSQL, a transaction that is the entire
 * critical section claims only once if nothing can have undone that claim.</li>
 * </ol>
 * Read-only transactions are not fenced. A transaction inside another one
 * ({@code REQUIRES_NEW}) relies on the claim of the outer one, which it would otherwise
 * wait for. If that claim does not outlast the inner commit, and the store does not
 * confirm the lock, the caller gets a {@link org.lockspring.LockOutcomeUnknownException}.
 * A lock that is acquired inside a transaction claims in it. Under such a lock in
 * EFFICIENCY, a query fails if it would read an older snapshot.
 *
 * @since 0.1.0
 */
public class FencedR2dbcTransactionManager extends R2dbcTransactionManager implements AopInfrastructureBean {

	private final R2dbcFencingGuard guard;

	/**
	 * The transaction of each savepoint. Weak, because Spring may never end a cancelled
	 * one.
	 */
	private final Map<Object, TransactionClaims> savepoints = Collections.synchronizedMap(new WeakHashMap<>());

	/**
	 * Create a transaction manager.
	 * @param connectionFactory the connections to the database
	 * @param guard the guard of the same database
	 */
	public FencedR2dbcTransactionManager(ConnectionFactory connectionFactory, R2dbcFencingGuard guard) {
		super(connectionFactory);
		this.guard = guard;
	}

	/**
	 * Create a transaction manager that takes the place of an ordinary one.
	 * @param replaced has the connections and the settings
	 * @param guard the guard of the same database
	 * @return the transaction manager
	 */
	public static FencedR2dbcTransactionManager inPlaceOf(R2dbcTransactionManager replaced, R2dbcFencingGuard guard) {
		FencedR2dbcTransactionManager fenced = new FencedR2dbcTransactionManager(
				Objects.requireNonNull(replaced.getConnectionFactory()), guard);
		fenced.setEnforceReadOnly(replaced.isEnforceReadOnly());
		fenced.setTransactionExecutionListeners(replaced.getTransactionExecutionListeners());
		return fenced;
	}

	@Override
	protected ConnectionFactory obtainConnectionFactory() {
		return new Watching(super.obtainConnectionFactory(), this.guard.claims());
	}

	@Override
	protected Mono<Void> doBegin(TransactionSynchronizationManager current, Object transaction,
			TransactionDefinition definition) {
		if (definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NESTED
				&& isExistingTransaction(transaction)) {
			return super.doBegin(current, transaction, definition).then(Mono.justOrEmpty(currentClaims(current))
				.doOnNext((claims) -> this.savepoints.put(transaction, claims))
				.flatMap(TransactionClaims::savepointCreated));
		}
		// The database may answer on a thread that has no lease
		return ReactiveLockTemplate.currentLeases().flatMap((leases) -> {
			AtomicBoolean settled = new AtomicBoolean();
			TransactionPlan plan = TransactionPlan.of(this.guard.planner(), definition, leases,
					!FencedTransaction.all(current).isEmpty());
			Mono<Void> begin = super.doBegin(current, transaction, definition);
			return watch(definition.isReadOnly(), WatchedCommits::begin)
				.then(begin.contextWrite(Context.of(Watching.class, definition.getIsolationLevel())))
				.then(Mono.defer(() -> fence(current, transaction, definition, leases, plan)))
				// The caller learns the same as from a claim before the transaction
				.onErrorMap(Exception.class,
						(ex) -> plan.unclaimedLock()
							.<Exception>map((lock) -> this.guard.claims().translate(lock, ex))
							.orElse(ex))
				.onErrorResume((ex) -> watch(definition.isReadOnly(), WatchedCommits::rollBack).then(Mono.error(ex)))
				.doOnTerminate(() -> settled.set(true))
				// Only after the pool has seen the cancellation. Otherwise, this
				// transaction could get the connection of an outer one, and keep it
				.doFinally((signal) -> {
					if (!settled.get()) {
						abandon(current);
					}
				});
		});
	}

	private Mono<Void> fence(TransactionSynchronizationManager current, Object transaction,
			TransactionDefinition definition, List<LockLease> leases, TransactionPlan plan) {
		FencedTransaction fenced = new FencedTransaction(current, obtainConnectionFactory(), this.guard,
				this.guard.claims(), transaction, definition.isReadOnly(), plan);
		fenced.register();
		return fenced.claims().begin(leases).onErrorResume((ex) -> {
			// The claim is still running, and the rollback would wait for it
			Mono<Void> end = (ex instanceof TimeoutException) ? Mono.fromRunnable(() -> abandon(current))
					: fenced.rollback().onErrorComplete().then(doCleanupAfterCompletion(current, transaction));
			return end.then(Mono.error(ex));
		});
	}

	/**
	 * If a chain is cancelled while a transaction begins, Spring ends neither it nor
	 * those that it has suspended. Their claims would block the keys forever.
	 */
	private void abandon(TransactionSynchronizationManager current) {
		Flux.fromIterable(FencedTransaction.all(current))
			.concatMapDelayError(FencedTransaction::abandon)
			.subscribe(null, (ex) -> this.logger.warn("A cancelled transaction could not be rolled back", ex));
	}

	@Override
	protected Mono<Void> doCommit(TransactionSynchronizationManager current, GenericReactiveTransaction status) {
		FencedTransaction fenced = find(current, status.getTransaction());
		Mono<Void> commit = Mono.defer(() -> super.doCommit(current, status));
		return (fenced == null) ? commit
				: fenced.complete().then(fenced.claims().check()).then(watch(status.isReadOnly(), (commits) -> {
					if (!commits.commit()) {
						throw new CancellationException("The request was cancelled, and may be sent again");
					}
				}))
					.onErrorMap(R2dbcException.class, (ex) -> translateException("R2DBC commit", ex))
					// Whatever the caller does with the exception, nothing may be
					// committed
					.onErrorResume((ex) -> fenced.rollback().then(Mono.error(ex)))
					.then(commit)
					.then(fenced.committed());
	}

	@Override
	protected Mono<Void> doRollback(TransactionSynchronizationManager current, GenericReactiveTransaction status) {
		FencedTransaction fenced = find(current, status.getTransaction());
		Mono<Void> rollback = Mono.defer(() -> super.doRollback(current, status));
		if (fenced != null) {
			return fenced.requireUncommitted()
				.then(watch(status.isReadOnly(), WatchedCommits::rollBack))
				.then(fenced.complete())
				.then(fenced.claims().rollBack(rollback));
		}
		TransactionClaims claims = this.savepoints.get(status.getTransaction());
		return (claims != null) ? claims.rollBackToSavepoint(rollback) : rollback;
	}

	@Override
	protected Mono<Void> doCleanupAfterCompletion(TransactionSynchronizationManager current, Object transaction) {
		FencedTransaction fenced = find(current, transaction);
		Mono<Void> cleanup = super.doCleanupAfterCompletion(current, transaction);
		if (fenced != null) {
			return fenced.cleanUp(cleanup);
		}
		TransactionClaims claims = this.savepoints.get(transaction);
		return (claims != null) ? claims.releaseSavepoint(cleanup) : cleanup;
	}

	/** Tell a call that watches its commits about a transaction that writes. */
	private static Mono<Void> watch(boolean readOnly, Consumer<WatchedCommits> event) {
		return readOnly ? Mono.empty() : Mono.deferContextual((context) -> {
			context.<WatchedCommits>getOrEmpty(WatchedCommits.class).ifPresent(event);
			return Mono.empty();
		});
	}

	/** Return {@code null} for a savepoint. */
	private static @Nullable FencedTransaction find(TransactionSynchronizationManager current, Object transaction) {
		return FencedTransaction.all(current).stream().filter((each) -> each.is(transaction)).findFirst().orElse(null);
	}

	private Optional<TransactionClaims> currentClaims(TransactionSynchronizationManager current) {
		return FencedTransaction.all(current)
			.stream()
			.filter((each) -> each.guard().equals(this.guard) && each.isCurrent())
			.findFirst()
			.map(FencedTransaction::claims);
	}

	/**
	 * Spring binds the connections of this factory to its target. The context has the
	 * isolation level of the transaction, with this class as its key.
	 */
	private record Watching(ConnectionFactory target,
			R2dbcClaims claims) implements ConnectionFactory, InfrastructureProxy {

		@Override
		public Mono<Connection> create() {
			Mono<Connection> created = Mono.from(this.target.create());
			return Mono.deferContextual((context) -> created.map((connection) -> this.claims.watch(connection,
					context.<Integer>getOrEmpty(Watching.class).orElse(TransactionDefinition.ISOLATION_DEFAULT))));
		}

		@Override
		public ConnectionFactoryMetadata getMetadata() {
			return this.target.getMetadata();
		}

		@Override
		public Object getWrappedObject() {
			return (this.target instanceof InfrastructureProxy proxy) ? proxy.getWrappedObject() : this.target;
		}

	}

}
