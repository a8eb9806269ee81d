package org.lockspring.core.internal.lease;

import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import org.lockspring.internal.LibraryTimer;

/**
 * The wait of a lock holder for one future. Nothing tells whose future that is, so a task
 * that takes its turn meanwhile is verified afterwards: its end must end the wait.
 */
final class FutureWait implements Runnable {

	/**
	 * The future of a task may complete a little after the task, or on another thread.
	 */
	private static final long GRACE_MILLIS = 100;

	/** Enough to reach the application's code behind the JDK's and a helper's. */
	private static final int FRAMES = 16;

	private static final int MAX_PLACES = 1000;

	private final Thread thread;

	private final Future<?> blocker;

	private final int place;

	private TaskRequest request;

	/** Whether a task has taken its turn early, because the place was known. */
	private boolean trusted;

	private Ending ending = Ending.UNRELATED;

	private int turns;

	/** Whether a task has left its critical section, and may complete the future now. */
	private boolean finishing;

	FutureWait(Thread thread, Future<?> blocker, TaskRequest request) {
		this.thread = thread;
		this.blocker = blocker;
		this.request = request;
		this.place = Stream.of(thread.getStackTrace()).limit(FRAMES).toList().hashCode();
	}

	/** Return whether an earlier wait at the same place in the code was for a task. */
	synchronized boolean isKnown() {
		return this.request.places().getOrDefault(this.place, false);
	}

	/** Return whether the thread has been woken, even if it does not run yet. */
	@SuppressWarnings("ReferenceEquality") // a blocker is an identity
	boolean isOver() {
		if (LockSupport.getBlocker(this.thread) != this.blocker) {
			return true;
		}
		// The blocker of a CompletableFuture would take this thread's interrupt for its
		// own
		boolean interrupt = Thread.interrupted();
		boolean over = (this.blocker instanceof ForkJoinPool.ManagedBlocker signal) ? signal.isReleasable()
				: this.blocker.isDone();
		if (interrupt) {
			Thread.currentThread().interrupt();
		}
		return over;
	}

	synchronized void turnTaken(TaskRequest request) {
		this.request = request;
		this.trusted |= isKnown();
		this.ending = Ending.UNRELATED;
		this.turns++;
	}

	synchronized void sectionEnded() {
		this.finishing = !isOver();
		this.ending = this.finishing ? Ending.NEAR_TASK : Ending.UNRELATED;
	}

	synchronized void taskEnded() {
		if (!this.finishing) {
			return;
		}
		this.finishing = false;
		notifyAll();
		if (isOver()) {
			this.ending = Ending.BY_TASK;
			learn();
			return;
		}
		int turn = this.turns;
		var unused = LibraryTimer.schedule(TimeUnit.MILLISECONDS.toNanos(GRACE_MILLIS), () -> graceEnded(turn));
	}

	private synchronized void graceEnded(int turn) {
		if (turn == this.turns && isOver()) {
			learn();
		}
		else if (turn == this.turns) {
			this.ending = Ending.UNRELATED;
		}
	}

	private void learn() {
		if (this.request.places().size() < MAX_PLACES) {
			this.request.places().putIfAbsent(this.place, true);
		}
	}

	/**
	 * Verify the wait, on the thread that has waited and before its work counts.
	 * @throws org.lockspring.InvalidLockDefinitionException if it has not waited for the
	 * task, and mistakes fail
	 */
	@Override
	public synchronized void run() {
		awaitEndOfTask();
		this.finishing = false;
		if (this.ending == Ending.UNRELATED && !this.trusted) {
			this.request.report(true, "and has run while another thread was inside that lock and waited for something "
					+ "else, so updates can be lost");
		}
		else if (this.ending != Ending.BY_TASK) {
			if (this.ending == Ending.UNRELATED) {
				// As with allOf(task, other): sometimes the task is the last, and
				// sometimes not
				this.request.places().put(this.place, false);
			}
			this.request.report(false, "and has run while another thread was inside that lock. That thread has waited "
					+ "for a future: unless it depends on the task, updates can be lost");
		}
	}

	/** The task wakes the thread just before it ends. */
	private void awaitEndOfTask() {
		long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(GRACE_MILLIS);
		try {
			while (this.finishing && deadline - System.nanoTime() > 0) {
				TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	private enum Ending {

		/** The wait has ended during a task's critical section, or outlasted the task. */
		UNRELATED,

		/** It has ended at about the time of the task's end. */
		NEAR_TASK,

		BY_TASK

	}

}
