package org.lockspring.autoconfigure.internal.check;

import java.util.Optional;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.annotation.internal.method.KeyShapes;
import org.lockspring.autoconfigure.internal.annotation.LockDefinitionValidator;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.internal.hook.KeysInTwoStores;
import org.lockspring.core.internal.hook.NamedLockListener;
import org.lockspring.internal.ManagedLease;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.StartCheck;

import org.springframework.beans.factory.ObjectProvider;

/**
 * Applies {@link KeysInTwoStores} to the annotations at startup, and to the calls of this
 * process.
 */
public final class ModeConflictCheck implements LeaseParticipant, NamedLockListener, StartCheck {

	private static final int MAX_KEYS = 2048;

	/** With the number of keys, this bounds the memory. */
	private static final int MAX_KEY_LENGTH = 256;

	private final LockBackends backends;

	private final ObjectProvider<LockDefinitionValidator> definitions;

	private final Reporter reporter;

	private final @Nullable KeysInTwoStores calls;

	public ModeConflictCheck(LockBackends backends, ObjectProvider<LockDefinitionValidator> definitions,
			Reporter reporter) {
		this.backends = backends;
		this.definitions = definitions;
		this.reporter = reporter;
		this.calls = rule(MAX_KEYS).orElse(null);
	}

	private Optional<KeysInTwoStores> rule(int capacity) {
		return KeysInTwoStores.of(this.backends.efficiency(), this.backends.correctness(),
				this.backends.transactions() != null, capacity);
	}

	@Override
	public void check(Mistakes mistakes) {
		rule(Integer.MAX_VALUE).ifPresent((rule) -> this.definitions.ifAvailable((declared) -> {
			declared.requests(LockMode.CORRECTNESS)
				.forEach((request) -> KeyShapes.of(request).forEach((shape) -> rule.remember(shape, request)));
			mistakes.checkEach(declared.requests(LockMode.EFFICIENCY), (request) -> KeyShapes.of(request)
				.forEach((shape) -> rule.conflict(shape, request).ifPresent(this.reporter::report)));
		}));
	}

	@Override
	public void acquired(LockLease lease) {
		ManagedLease managed = ManagedLease.of(lease);
		// The lock of a sender is in the sender's store
		if (!managed.isSent()) {
			compare(lease.key(), managed::request);
		}
	}

	@Override
	public void locked(LockLease lease) {
		compare(lease.key(), () -> LockRequest.of(lease.key()).withMode(LockMode.CORRECTNESS));
	}

	@Override
	public void holding(String key, String name) {
		compare(key, () -> LockRequest.of(key).withCaller("NamedLocks"));
	}

	private void compare(String key, Supplier<LockRequest> request) {
		if (this.calls != null && key.length() <= MAX_KEY_LENGTH) {
			// Before it is remembered: a call that fails must not fail the other mode too
			this.calls.conflict(key, request.get()).ifPresent(this.reporter::report);
			this.calls.remember(key, request.get());
		}
	}

}
