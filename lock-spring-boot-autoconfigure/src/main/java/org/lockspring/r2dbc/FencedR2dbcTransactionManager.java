package org.lockspring.r2dbc;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.ManagedLease;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.StaleFencingTokenException;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Fences the reactive transactions that begin under a lock in CORRECTNESS.
 * <ol>
 * <li>The first statement of a transaction claims the fencing tokens of the chain's
 * leases. It waits for the transactions of older holders. If the guard refuses a token,
 * the transaction does not begin.</li>
 * <li>Before the commit, the leases must still be valid, and the tokens are claimed
 * again, because an error or a rollback to a savepoint may have undone the first claim.
 * Otherwise, the transaction rolls back.</li>
 * </ol>
 * Read-only transactions are not fenced. A transaction inside another one
 * ({@code REQUIRES_NEW}) relies on the claim of the outer one, which it would otherwise
 * wait for.
 *
 * @since 0.1.0
 */
public class FencedR2dbcTransactionManager extends R2dbcTransactionManager implements AopInfrastructureBean {

	private final R2dbcFencingGuard guard;

	private final Map<Object, Fence> fences = new ConcurrentHashMap<>();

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
	protected Mono<Void> doBegin(TransactionSynchronizationManager current, Object transaction,
			TransactionDefinition definition) {
		Mono<Void> begun = super.doBegin(current, transaction, definition);
		Fence outer = (Fence) current.getResource(this.guard);
		if (definition.isReadOnly()
				|| (outer != null && definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NESTED)) {
			return begun;
		}
		// The database may answer on a thread that has no lease
		return ReactiveLockTemplate.currentLeases()
			.flatMap((leases) -> begun.then(Mono.defer(() -> fence(current, transaction, leases, outer))));
	}

	private Mono<Void> fence(TransactionSynchronizationManager current, Object transaction, List<LockLease> leases,
			@Nullable Fence outer) {
		// All transactions claim in the same order, which prevents deadlocks
		List<LockLease> fenced = leases.stream()
			.filter((lease) -> lease.mode() == LockMode.CORRECTNESS)
			.sorted((one, other) -> one.name().compareTo(other.name()))
			.toList();
		if (fenced.isEmpty()) {
			return Mono.empty();
		}
		Connection connection = connection(current);
		Fence fence = new Fence(fenced, (outer != null) ? outer.claiming : connection, outer == null);
		if (fence.outermost) {
			current.bindResource(this.guard, fence);
		}
		this.fences.put(transaction, fence);
		return claim(fence).onErrorResume((ex) -> Mono.from(connection.rollbackTransaction())
			.then(doCleanupAfterCompletion(current, transaction))
			.then(Mono.error(ex)));
	}

	private Connection connection(TransactionSynchronizationManager current) {
		ConnectionHolder holder = (ConnectionHolder) current.getResource(obtainConnectionFactory());
		return Objects.requireNonNull(holder).getConnection();
	}

	private Mono<Void> claim(Fence fence) {
		return Flux.fromIterable(fence.leases)
			.concatMap((lease) -> this.guard.of(lease)
				.claim(fence.claiming, lease.name(), Objects.requireNonNull(lease.fencingToken()))
				// The chain may ignore the exception, and its caller must receive it
				.doOnError(StaleFencingTokenException.class,
						(refusal) -> notify(lease, (managed) -> managed.refuse(refusal))))
			.then();
	}

	private static void notify(LockLease lease, Consumer<ManagedLease> event) {
		if (lease instanceof ManagedLease managed) {
			event.accept(managed);
		}
	}

	@Override
	protected Mono<Void> doCommit(TransactionSynchronizationManager current, GenericReactiveTransaction status) {
		Fence fence = this.fences.get(status.getTransaction());
		Mono<Void> commit = Mono.defer(() -> super.doCommit(current, status));
		return (fence == null) ? commit : Mono.defer(() -> check(fence))
			// Whatever the caller does with the exception, nothing may be committed
			.onErrorResume((ex) -> Mono.from(connection(current).rollbackTransaction()).then(Mono.error(ex)))
			.then(commit)
			// A later loss of the lock does not undo this
			.doOnSuccess(
					(done) -> fence.leases.forEach((lease) -> notify(lease, (managed) -> managed.committed(false))));
	}

	private Mono<Void> check(Fence fence) {
		for (LockLease lease : fence.leases) {
			if (!lease.isValid()) {
				return Mono.error(new LockLostException(
						"Lock %s was lost or closed before the transaction committed; it is rolled back"
							.formatted(LockRequest.describe(lease.key()))));
			}
		}
		return claim(fence);
	}

	@Override
	protected Mono<Void> doCleanupAfterCompletion(TransactionSynchronizationManager current, Object transaction) {
		Fence fence = this.fences.remove(transaction);
		if (fence != null && fence.outermost) {
			current.unbindResource(this.guard);
		}
		return super.doCleanupAfterCompletion(current, transaction);
	}

	/**
	 * The claims of one transaction.
	 *
	 * @param leases the leases whose tokens are claimed
	 * @param claiming the connection of the outermost transaction, which has the claims
	 * @param outermost whether that is this transaction
	 */
	private record Fence(List<LockLease> leases, Connection claiming, boolean outermost) {

	}

}
