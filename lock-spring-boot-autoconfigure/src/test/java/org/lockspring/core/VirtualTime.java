package org.lockspring.core;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;

import org.lockspring.backend.LockBackend;
import org.lockspring.core.internal.queue.LockScheduler;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.memory.MemoryStores;

/**
 * A clock that moves only when a test advances it, for real templates and stores in
 * memory. Tasks run on the thread that submits them, and timers on the one that advances
 * the clock.
 */
public class VirtualTime implements LockScheduler {

	private final PriorityQueue<Alarm> alarms = new PriorityQueue<>(
			Comparator.comparingLong(Alarm::time).thenComparingLong(Alarm::number));

	private final Random random = new Random(1);

	private volatile long now;

	private long count;

	public MemoryLockBackend store() {
		// The store reads nanoTime itself, which wraps here after a second
		return MemoryStores.on(() -> Long.MAX_VALUE - Duration.ofSeconds(1).toNanos() + now());
	}

	public LockTemplate template(LockBackend backend, LockSettings settings) {
		return template(backend, settings, List.of(), this, (event) -> {
		});
	}

	public LockTemplate template(LockBackend backend, LockSettings settings, List<LeaseParticipant> participants,
			Executor renewals, Consumer<LockLostEvent> losses) {
		return new LockTemplate(new LockBackends(backend, backend), settings, participants, renewals, losses, this);
	}

	/** Let time pass, and run each timer at its own time. */
	public void advance(Duration duration) {
		long end = this.now + duration.toNanos();
		for (Alarm alarm = next(end); alarm != null; alarm = next(end)) {
			if (alarm.pending().complete(null)) {
				alarm.task().run();
			}
		}
	}

	private synchronized Alarm next(long end) {
		Alarm due = (!this.alarms.isEmpty() && this.alarms.peek().time() <= end) ? this.alarms.remove() : null;
		this.now = Math.max(this.now, (due != null) ? due.time() : end);
		return due;
	}

	@Override
	public long now() {
		return this.now;
	}

	@Override
	public void execute(Runnable task) {
		task.run();
	}

	@Override
	public synchronized Future<?> schedule(long delay, Runnable task) {
		Alarm alarm = new Alarm(this.now + delay, this.count++, task, new CompletableFuture<>());
		this.alarms.add(alarm);
		return alarm.pending();
	}

	@Override
	public double random() {
		return this.random.nextDouble();
	}

	@Override
	public void close() {
	}

	private record Alarm(long time, long number, Runnable task, CompletableFuture<Void> pending) {
	}

}
