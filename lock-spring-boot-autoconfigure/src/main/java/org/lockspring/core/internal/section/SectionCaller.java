package org.lockspring.core.internal.section;

import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.lease.HeldLease;
import org.lockspring.fencing.FencingGuard;

/**
 * The caller for which a critical section is opened. It runs the steps of the opening and
 * its requests to the store, one at a time and with its own thread locals: a store may
 * choose the database of the caller's tenant, and a client or a claim may block.
 */
public abstract class SectionCaller implements Executor {

	private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

	private volatile boolean gone;

	/** Run a task for the caller, or here if the caller does not wait any longer. */
	@Override
	public final void execute(Runnable task) {
		this.tasks.add(task);
		if (this.gone) {
			runTasks();
		}
		else {
			wake();
		}
	}

	/** Make the caller {@linkplain #runTasks() run its tasks} soon. */
	abstract void wake();

	final boolean hasTasks() {
		return !this.tasks.isEmpty();
	}

	final void runTasks() {
		for (Runnable task = this.tasks.poll(); task != null; task = this.tasks.poll()) {
			task.run();
		}
	}

	/**
	 * Stop waiting. The state machines still wait for the results of the remaining
	 * requests.
	 */
	final void leave() {
		this.gone = true;
		runTasks();
	}

	/**
	 * Return the observer of a lock.
	 * @param factory creates one with the thread locals of the current thread
	 */
	Consumer<LeaseEvent> observer(LockRequest request, Function<LockRequest, Consumer<LeaseEvent>> factory) {
		return factory.apply(request);
	}

	/** Return the transaction around the caller, unless a thread knows it. */
	@Nullable Transaction transaction() {
		return null;
	}

	/** A transaction that claims and keeps the leases of a caller. Its methods block. */
	interface Transaction {

		/** Return the kept leases that can serve a request. */
		Collection<HeldLease> kept(LockRequest request);

		Stream<HeldLease> allKept();

		/** Take part in a lease that the caller has re-entered. */
		void reenter(HeldLease lease);

		/**
		 * Take part in a new lease.
		 * @param admission notifies the participants, and receives the guards that claim
		 * in this transaction
		 */
		void enter(HeldLease lease, Consumer<List<? extends FencingGuard>> admission);

	}

}
