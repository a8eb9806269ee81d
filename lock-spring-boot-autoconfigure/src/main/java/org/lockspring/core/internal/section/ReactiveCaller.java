package org.lockspring.core.internal.section;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.hook.ReactiveParticipant;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.BorrowedThread;
import reactor.core.publisher.Mono;

/**
 * A subscriber that waits for its locks, with the leases and the transaction around it.
 */
final class ReactiveCaller extends AsyncCaller {

	private final ReactiveLeases outer;

	private final @Nullable Transaction transaction;

	private final Map<String, Consumer<LeaseEvent>> observers;

	private final PropagatedLocals locals = new PropagatedLocals();

	private final BorrowedThread thread;

	/**
	 * Create a caller, with the thread locals of the subscriber.
	 * @param name names it in reports
	 * @param observers the observer of each key, created with the thread locals of the
	 * subscriber
	 */
	ReactiveCaller(String name, Executor threads, ReactiveLeases outer,
			ReactiveParticipant.@Nullable Transaction transaction, Map<String, Consumer<LeaseEvent>> observers) {
		super(threads);
		this.thread = new BorrowedThread(name, PropagatedLocals::clear);
		this.outer = outer;
		this.transaction = (transaction != null) ? new Keeping(transaction, ReactiveKeptLeases.of(transaction), threads)
				: null;
		this.observers = observers;
	}

	/** Run a task that may block, even if it is cancelled, and complete afterwards. */
	static Mono<Void> blocking(Runnable task, Executor threads) {
		return Mono.fromFuture(() -> CompletableFuture.runAsync(task, threads), true);
	}

	@Override
	void inContext(Runnable tasks) {
		Runnable restore = this.locals.set();
		try {
			this.outer.with(() -> {
				this.thread.run(tasks);
				return true;
			});
		}
		finally {
			restore.run();
		}
	}

	@Override
	Consumer<LeaseEvent> observer(LockRequest request, Function<LockRequest, Consumer<LeaseEvent>> factory) {
		Consumer<LeaseEvent> prepared = this.observers.remove(request.key());
		return (prepared != null) ? prepared : factory.apply(request);
	}

	@Override
	@Nullable Transaction transaction() {
		return this.transaction;
	}

	/** Lets a transaction claim each lease, and keep it until the transaction ends. */
	private record Keeping(ReactiveParticipant.Transaction open, ReactiveKeptLeases leases,
			Executor threads) implements Transaction {

		@Override
		public Collection<HeldLease> kept(LockRequest request) {
			return this.leases.prepare(request);
		}

		@Override
		public Stream<HeldLease> allKept() {
			return this.leases.all();
		}

		@Override
		public void reenter(HeldLease lease) {
			this.open.enter(lease, (guards) -> keep(lease));
		}

		@Override
		public void enter(HeldLease lease, Consumer<List<? extends FencingGuard>> admission) {
			try {
				this.open.enter(lease, (guards) -> {
					admission.accept(guards);
					keep(lease);
				});
			}
			catch (RuntimeException | Error ex) {
				if (ex instanceof RuntimeException conflict && ex instanceof TransactionConflict) {
					this.leases.refuse(lease.key(), conflict, this.open);
				}
				this.leases.discard(lease);
				throw ex;
			}
		}

		private void keep(HeldLease lease) {
			if (this.leases.add(lease) && !this.open.keep(blocking(() -> this.leases.release(lease), this.threads))) {
				this.leases.discard(lease);
			}
		}

	}

}
