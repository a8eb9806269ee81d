package org.lockspring.core.internal.section;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** A caller without a thread. It borrows one whenever it has tasks. */
public class AsyncCaller extends SectionCaller {

	private final Executor threads;

	/** Above zero while a thread runs the tasks, and until {@link #whenDone}. */
	private final AtomicInteger wakeUps = new AtomicInteger(1);

	private volatile BooleanSupplier done = () -> false;

	private volatile Runnable continuation = () -> {
	};

	public AsyncCaller(Executor threads) {
		this.threads = threads;
	}

	/**
	 * Run the tasks until one of them has finished the work.
	 * @param continuation runs afterwards, outside {@link #inContext}; on this thread if
	 * the work is done already
	 */
	public final void whenDone(BooleanSupplier done, Runnable continuation) {
		this.done = done;
		this.continuation = continuation;
		if (!finish()) {
			this.threads.execute(this::work);
		}
	}

	@Override
	final void wake() {
		if (this.wakeUps.getAndIncrement() == 0) {
			this.threads.execute(this::work);
		}
	}

	private void work() {
		int seen;
		do {
			seen = this.wakeUps.get();
			inContext(this::runTasks);
		}
		while (!finish() && !this.wakeUps.compareAndSet(seen, 0));
	}

	private boolean finish() {
		boolean finished = this.done.getAsBoolean();
		if (finished) {
			leave();
			this.continuation.run();
		}
		return finished;
	}

	/** Run tasks with the thread locals of the caller. */
	void inContext(Runnable tasks) {
		tasks.run();
	}

}
