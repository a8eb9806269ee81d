package org.lockspring.transaction.internal;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.core.OrderComparator;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.support.ResourceHolderSynchronization;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The library's part of one list of synchronizations. Spring copies and sorts that list
 * whenever it is read, also for every savepoint and suspension. To keep the cost of a
 * lock constant, locks find their state here, and adjacent callbacks share one entry.
 */
public final class TransactionCallbacks implements OwnCallback, PriorityOrdered {

	/** A longer list is no longer searched for adjacent callbacks. */
	private static final int MAX_SEARCHED = 32;

	/** They only close a resource, like a {@link ResourceHolderSynchronization}. */
	private static final Set<String> CLOSING = Set.of(
			"org.springframework.jdbc.datasource.DataSourceUtils$ConnectionSynchronization",
			"org.mybatis.spring.SqlSessionUtils$SqlSessionSynchronization");

	/** Runs when the list is suspended, or has completed. */
	private final Runnable deactivated;

	private final Map<Class<?>, Object> states = new HashMap<>(4);

	private @Nullable CallbackGroup firstCallbacks;

	private @Nullable CallbackGroup lastCallbacks;

	private boolean grouping = true;

	/** Volatile, because JTA may complete a transaction on another thread. */
	private volatile boolean completed;

	private TransactionCallbacks(Runnable deactivated) {
		this.deactivated = deactivated;
	}

	/** Return whether code of the application may run after the thread's transaction. */
	public static boolean hasApplicationCallbacks() {
		return !TransactionSynchronizationManager.getSynchronizations()
			.stream()
			.allMatch((callback) -> callback instanceof ResourceHolderSynchronization<?, ?>
					|| callback instanceof OwnCallback || CLOSING.contains(callback.getClass().getName()));
	}

	/** Find or add the entry in the thread's list, which must be active. */
	static TransactionCallbacks search(Runnable deactivated) {
		for (TransactionSynchronization present : TransactionSynchronizationManager.getSynchronizations()) {
			if (present instanceof TransactionCallbacks callbacks) {
				return callbacks;
			}
		}
		TransactionCallbacks created = new TransactionCallbacks(deactivated);
		TransactionSynchronizationManager.registerSynchronization(created);
		return created;
	}

	/** Return the one object of a type that belongs to this list. */
	public <T> T state(Class<T> type, Supplier<T> factory) {
		return type.cast(this.states.computeIfAbsent(type, (absent) -> factory.get()));
	}

	boolean isCompleted() {
		return this.completed;
	}

	boolean hasState(Class<?> type) {
		return this.states.containsKey(type);
	}

	/** Register a callback with the highest precedence. */
	public void registerFirst(TransactionSynchronization callback) {
		this.firstCallbacks = register(callback, this.firstCallbacks, CallbackGroup.First::new);
	}

	/** Register a callback with the lowest precedence, which is Spring's default. */
	public void registerLast(TransactionSynchronization callback) {
		this.lastCallbacks = register(callback, this.lastCallbacks, CallbackGroup::new);
	}

	private CallbackGroup register(TransactionSynchronization callback, @Nullable CallbackGroup latest,
			Supplier<CallbackGroup> factory) {
		CallbackGroup group = (latest != null && this.grouping && isLastOfItsOrder(latest)) ? latest : factory.get();
		group.add(callback);
		if (!group.equals(latest)) {
			TransactionSynchronizationManager.registerSynchronization(group);
		}
		return group;
	}

	/** Return whether Spring would call a new callback right after those of a group. */
	private boolean isLastOfItsOrder(CallbackGroup group) {
		List<TransactionSynchronization> all = TransactionSynchronizationManager.getSynchronizations();
		this.grouping = all.size() <= MAX_SEARCHED;
		int next = all.indexOf(group) + 1;
		return next > 0 && (next == all.size() || OrderComparator.INSTANCE.compare(group, all.get(next)) < 0);
	}

	@Override
	public int getOrder() {
		// Before any callback that could begin another transaction
		return Ordered.HIGHEST_PRECEDENCE;
	}

	@Override
	public void suspend() {
		this.deactivated.run();
	}

	@Override
	public void beforeCommit(boolean readOnly) {
		// A callback does not take part in the phase during which it is registered
		this.grouping = false;
	}

	@Override
	public void beforeCompletion() {
		this.grouping = false;
	}

	@Override
	public void afterCompletion(int status) {
		this.completed = true;
		this.deactivated.run();
	}

}
