package org.lockspring.transaction.internal.fence;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.lockspring.internal.ManagedLease;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.transaction.TransactionExecution;

/** The fenced leases among the callbacks of the current transaction. */
final class FencedLeases {

	private final Map<ManagedLease, List<FencedLease>> byAcquisition = new HashMap<>();

	/** The transactions of two managers can share one list of callbacks. */
	private final Map<TransactionExecution, List<FencedLease>> byTransaction = new HashMap<>();

	/** The latest lease of each key for which a claim may have locked the guard's row. */
	private final Map<String, FencedLease> byKey = new HashMap<>();

	private FencedLeases() {
	}

	/** Register a fenced lease, unless synchronization is not active. */
	static void register(FencedLease fenced) {
		TransactionState.current().callbacks().ifPresent((callbacks) -> {
			FencedLeases all = callbacks.state(FencedLeases.class, FencedLeases::new);
			all.byAcquisition.computeIfAbsent(fenced.lease().acquisition(), (absent) -> new ArrayList<>(1)).add(fenced);
			all.byKey.put(fenced.lease().key(), fenced);
			// Callbacks after the commit are no longer protected by this transaction
			callbacks.registerFirst(fenced);
		});
	}

	/** The same for a lease that was claimed when a transaction began. */
	static void register(FencedLease fenced, TransactionExecution transaction) {
		register(fenced);
		current().forEach(
				(all) -> all.byTransaction.computeIfAbsent(transaction, (absent) -> new ArrayList<>(1)).add(fenced));
	}

	/** Remember a lease that a conflict has kept from joining the transaction. */
	static void refused(FencedLease fenced) {
		current().forEach((all) -> all.byKey.put(fenced.lease().key(), fenced));
	}

	/**
	 * Return the latest lease of a key that has joined the transaction, or was refused.
	 */
	static Stream<FencedLease> latest(String key) {
		return current().flatMap((all) -> Stream.ofNullable(all.byKey.get(key)));
	}

	/** Return the leases that were claimed when a transaction began. */
	static Stream<FencedLease> in(TransactionExecution transaction) {
		return current().flatMap((all) -> all.byTransaction.getOrDefault(transaction, List.of()).stream());
	}

	/** Return the claims of a lease, and of the other handles of its acquisition. */
	static Stream<FencedLease> of(ManagedLease lease) {
		return current().flatMap((all) -> all.byAcquisition.getOrDefault(lease.acquisition(), List.of()).stream());
	}

	private static Stream<FencedLeases> current() {
		return TransactionState.current()
			.callbacks()
			.map((callbacks) -> callbacks.state(FencedLeases.class, FencedLeases::new))
			.stream();
	}

}
