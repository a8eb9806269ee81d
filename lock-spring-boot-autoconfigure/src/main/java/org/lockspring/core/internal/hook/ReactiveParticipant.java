package org.lockspring.core.internal.hook;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.lockspring.fencing.FencingGuard;
import org.lockspring.internal.ManagedLease;
import reactor.core.publisher.Mono;

/**
 * Lets a lease join the transaction of a reactive chain, which no thread knows. A
 * template uses its first participant of this type.
 *
 * @since 0.1.0
 */
public interface ReactiveParticipant extends LeaseHooks {

	/**
	 * Return the transaction around the subscriber.
	 * @return the transaction, which may be suspended; empty if there is none
	 */
	Mono<Transaction> currentTransaction();

	/**
	 * The transaction around one subscription.
	 */
	interface Transaction {

		/**
		 * Return an object that this transaction shares with those around and inside it.
		 * @param type identifies the object
		 * @param factory creates the object on first use
		 * @param <T> the type of the object
		 * @return the object
		 */
		<T> T shared(Class<T> type, Supplier<T> factory);

		/**
		 * Claim the token of a lease, if it has one, before its critical section runs.
		 * Blocks the thread.
		 * @param lease the lease
		 * @param admission notifies the other participants, and receives the guards that
		 * claim in this transaction. It runs first, unless the transaction already has
		 * the claim of this sender
		 */
		void enter(ManagedLease lease, Consumer<List<? extends FencingGuard>> admission);

		/**
		 * Keep a lock until the transaction has ended.
		 * @param release releases the lock when it is subscribed to
		 * @return {@code false} if no transaction is open, so the caller must release the
		 * lock
		 */
		boolean keep(Mono<Void> release);

		/**
		 * Wait for inner transactions that a cancellation is rolling back.
		 * @return completes when the chain can use this transaction again
		 */
		Mono<Void> resumed();

	}

}
