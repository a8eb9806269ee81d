package org.lockspring.leader;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

import org.lockspring.LockRequest;
import org.lockspring.core.ControlledBackend;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.LockstepTime;
import org.lockspring.memory.MemoryLockBackend;

/** An instance on a virtual clock, which works as long as it leads. */
final class VirtualCandidate implements LeaderTimer, AutoCloseable {

	final ControlledBackend backend;

	final LeaderElection election;

	final List<Object> events = new CopyOnWriteArrayList<>();

	private final LockstepTime time;

	private final LockTemplate template;

	private volatile boolean working;

	private volatile boolean sleeping;

	VirtualCandidate(LockstepTime time, MemoryLockBackend store, LockRequest request) {
		this.time = time;
		this.backend = new ControlledBackend(store);
		this.template = time.template(this.backend, new LockSettings("app"));
		this.election = new LeaderElection(request, this.template, this::handle, this);
	}

	/** Start the election, and return when this instance works or waits. */
	void start() {
		CompletableFuture<Thread> campaign = new CompletableFuture<>();
		this.backend.onRequest = () -> campaign.complete(Thread.currentThread());
		this.election.start();
		Thread thread = campaign.join();
		// In this order: the interrupt is cleared only after the work has ended
		this.time.keepInStep(thread, () -> !thread.isInterrupted() && (this.working || this.sleeping));
	}

	/** Return whether the work of a leader has begun and has not been interrupted. */
	boolean isAtWork() {
		return this.working;
	}

	private void handle(Object event) {
		this.events.add(event);
		if (event instanceof LeadershipGrantedEvent) {
			this.working = true;
			while (!Thread.currentThread().isInterrupted()) {
				LockSupport.park(this);
			}
			this.working = false;
		}
	}

	@Override
	public Future<?> schedule(long delay, Runnable task) {
		return this.time.schedule(delay, task);
	}

	@Override
	public void sleep(Duration duration) throws InterruptedException {
		CountDownLatch elapsed = new CountDownLatch(1);
		var unused = schedule(duration.toNanos(), () -> {
			this.sleeping = false;
			elapsed.countDown();
		});
		this.sleeping = true;
		try {
			elapsed.await();
		}
		finally {
			this.sleeping = false;
		}
	}

	@Override
	public void close() {
		this.election.stop();
		this.template.close();
	}

}
