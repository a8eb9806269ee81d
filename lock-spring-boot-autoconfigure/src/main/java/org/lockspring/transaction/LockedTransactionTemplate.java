package org.lockspring.transaction;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockOperations;
import org.lockspring.core.internal.section.ResultCheck;
import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.SoleTransaction;
import org.lockspring.transaction.internal.fence.TransactionScope;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionCallback;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs one transaction under a lock, as a {@code @Transactional} method with
 * {@code @DistributedLock} does. This class is thread-safe. The starter does not declare
 * a bean of it, so create one from the {@code LockTemplate} bean and your transaction
 * manager:
 *
 * <pre>
 * LockedTransactionTemplate locked = new LockedTransactionTemplate(this.locks, this.transactionManager);
 * LockRequest request = LockRequest.of("account:" + id)
 *     .withMode(LockMode.CORRECTNESS)
 *     .withWaitTime(Duration.ofSeconds(5));
 * locked.executeWithoutResult(request, (status) -&gt; this.accounts.withdraw(id, amount));
 * </pre>
 *
 * Only a request in {@link org.lockspring.LockMode#CORRECTNESS} is fenced, and that mode
 * needs a table. For several keys, use {@link #executeAll}.
 * <p>
 * Unlike {@link LockOperations#execute} around a {@link TransactionTemplate}, this class
 * knows that the critical section is nothing but the transaction. Where that is safe,
 * this class therefore claims the fencing token only in the transaction. If the lock is
 * lost after a fenced commit, the caller receives the result.
 * <p>
 * With the {@code transaction} backend, a {@code CORRECTNESS} lock begins or joins a
 * default transaction of the primary transaction manager. Any other definition or manager
 * is refused.
 *
 * @since 0.1.0
 */
public final class LockedTransactionTemplate {

	private static final String DEFAULT_NAME = LockedTransactionTemplate.class.getName() + ".execute";

	/** Unlike identity hash codes, these numbers never collide. */
	private static final Map<PlatformTransactionManager, Long> managerIds = Collections
		.synchronizedMap(new WeakHashMap<>());

	private static final AtomicLong lastManagerId = new AtomicLong();

	private final LockOperations locks;

	private final PlatformTransactionManager manager;

	private final TransactionDefinition definition;

	/**
	 * Follows the transaction's name, like the parameters of an overloaded method. The
	 * fence remembers for each signature whether one claim is enough and how long it
	 * waits, so it contains everything on which that depends.
	 */
	private final String signature;

	/**
	 * Create a template for transactions with Spring's defaults.
	 * @param locks acquires the locks
	 * @param manager manages the transactions
	 */
	public LockedTransactionTemplate(LockOperations locks, PlatformTransactionManager manager) {
		this(locks, manager, TransactionDefinition.withDefaults());
	}

	/**
	 * Create a template.
	 * @param locks acquires the locks
	 * @param manager manages the transactions
	 * @param definition the settings of the transactions, which are copied; for example a
	 * {@link TransactionTemplate}
	 */
	public LockedTransactionTemplate(LockOperations locks, PlatformTransactionManager manager,
			TransactionDefinition definition) {
		this.locks = locks;
		this.manager = manager;
		this.definition = new DefaultTransactionDefinition(definition);
		this.signature = managerIds.computeIfAbsent(manager, (absent) -> lastManagerId.incrementAndGet()) + ","
				+ definition.getPropagationBehavior() + "," + definition.getIsolationLevel() + ","
				+ definition.isReadOnly() + "," + definition.getTimeout();
	}

	/**
	 * Acquire a lock, run a callback in a transaction, and release the lock after the
	 * transaction has ended. If the caller has an open transaction, the lock is released
	 * only after the caller's transaction has ended. Throws the exceptions of
	 * {@link LockOperations#execute} and {@link TransactionTemplate#execute}.
	 * @param request the request for the lock, whose {@link LockRequest#transaction()} is
	 * ignored
	 * @param callback the callback, which finds its lease with {@link CurrentLock}
	 * @param <T> the type of the result
	 * @return the result of the callback
	 * @throws InvalidLockDefinitionException if the {@code transaction} backend cannot
	 * provide the transaction
	 */
	public <T extends @Nullable Object> T execute(LockRequest request, TransactionCallback<T> callback) {
		return executeAll(List.of(request), callback);
	}

	/**
	 * Run a transaction that has no result. This method calls {@link #execute}, and
	 * throws the same exceptions.
	 * @param request as for {@link #execute}
	 * @param action the action, which finds its lease with {@link CurrentLock}
	 * @since 0.1.0
	 */
	@SuppressWarnings("NullAway") // NullAway ignores the nullable type argument
	public void executeWithoutResult(LockRequest request, Consumer<TransactionStatus> action) {
		this.<@Nullable Void>execute(request, (status) -> {
			action.accept(status);
			return null;
		});
	}

	/**
	 * Run a transaction as {@link #execute}, under several locks.
	 * @param requests as for {@link LockOperations#executeAll}
	 * @param callback the callback, which finds its leases with {@link CurrentLock}
	 * @param <T> the type of the result
	 * @return the result of the callback
	 * @throws InvalidLockDefinitionException as {@link #execute}
	 */
	public <T extends @Nullable Object> T executeAll(List<LockRequest> requests, TransactionCallback<T> callback) {
		TransactionTemplate transaction = new TransactionTemplate(this.manager, this.definition);
		String name = unusedName(Objects.requireNonNullElse(this.definition.getName(), DEFAULT_NAME));
		transaction.setName(name);
		String declared = new SoleTransaction(name, this.signature).text();
		TransactionScope outer = TransactionScope.current();
		List<LockRequest> wanted = requests.stream().map((request) -> request.withTransaction(declared)).toList();
		return this.locks.executeAll(wanted, (lease) -> {
			TransactionScope scope = TransactionScope.current();
			// Only the 'transaction' backend opens a scope before the callback
			return (scope == null || scope.equals(outer))
					? transaction
						.execute((status) -> ResultCheck.under(lease, callback.doInTransaction(status), wanted.get(0)))
					: callback.doInTransaction(adopt(scope, lease.key()));
		});
	}

	/** The lock of an enclosing call must not mistake this transaction for its own. */
	private static String unusedName(String name) {
		boolean used = CurrentLock.leases()
			.stream()
			.map(ManagedLease::of)
			.anyMatch((lease) -> lease.isFromStore() && SoleTransaction.declares(lease.request().transaction(), name));
		return used ? unusedName(name + ".inner") : name;
	}

	/**
	 * Return the status of the lock's own transaction. In a joined one, a requested
	 * rollback would count as unexpected.
	 */
	private TransactionStatus adopt(TransactionScope scope, String key) {
		boolean sameManager = this.manager.equals(scope.manager());
		if (!sameManager || !new DefaultTransactionDefinition().equals(this.definition)) {
			throw new InvalidLockDefinitionException("Lock " + LockRequest.describe(key),
					"lock.correctness.backend is 'transaction', so the lock runs in a default transaction of the "
							+ "primary transaction manager, but the LockedTransactionTemplate has "
							+ (sameManager ? "the definition " + this.definition : "another manager"),
					"Create the template with that manager and no definition, or use a @Transactional method with "
							+ "@DistributedLock");
		}
		return scope.status();
	}

}
