package org.lockspring.leader;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The delivery of one {@link LeadershipGrantedEvent}, and the listeners that are still at
 * work because of it. The thread of the election creates it.
 */
final class Announcement {

	/**
	 * How long a listener runs before the next one begins. Listeners that only prepare
	 * something keep their order.
	 */
	private static final Duration HEAD_START = Duration.ofSeconds(1);

	private final LeadershipGrantedEvent event;

	private final Leadership leadership;

	private final LeaderTimer timer;

	private final Thread announcer = Thread.currentThread();

	/** The threads of the listeners, and when each is done. */
	private final Map<Thread, CompletableFuture<Void>> listening = new ConcurrentHashMap<>();

	private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

	private boolean published;

	Announcement(LeadershipGrantedEvent event, Leadership leadership, LeaderTimer timer) {
		this.event = event;
		this.leadership = leadership;
		this.timer = timer;
	}

	/** Publish the event, unless the leadership is already over. */
	void publish(ApplicationEventPublisher events) {
		try {
			this.leadership.work().run(() -> {
				this.published = true;
				events.publishEvent(this.event);
				return true;
			});
		}
		catch (Throwable ex) {
			if (!isInterruptAtTheEnd(ex)) {
				fail(ex);
			}
		}
	}

	boolean isPublished() {
		return this.published;
	}

	/** The events of two leaderships without tokens are equal, but not the same. */
	@SuppressWarnings("ReferenceEquality")
	boolean isOf(LeadershipGrantedEvent published) {
		return this.event == published;
	}

	/**
	 * Run a listener until it returns or the leadership ends, without blocking the other
	 * listeners.
	 * @param errorHandler receives the exception of a listener that has a thread of its
	 * own, and throws it unless the application handles it
	 */
	void deliver(Runnable listener, Consumer<Throwable> errorHandler) {
		CompletableFuture<Void> done = new CompletableFuture<>();
		if (!Thread.currentThread().equals(this.announcer)) {
			// The application's multicaster has chosen a thread, and handles exceptions
			this.listening.put(Thread.currentThread(), done);
			try {
				listen(listener);
			}
			finally {
				leave(done);
			}
		}
		else if (this.failure.get() == null) {
			Thread thread = new Thread(null, () -> listenApart(listener, errorHandler, done),
					this.announcer.getName() + "-listener", 0, false);
			thread.setDaemon(true);
			this.listening.put(thread, done);
			try {
				thread.start();
			}
			catch (RuntimeException | Error ex) {
				this.listening.remove(thread);
				throw ex;
			}
			awaitAtMost(CompletableFuture.anyOf(done, this.leadership.ending()), HEAD_START);
		}
	}

	private void listenApart(Runnable listener, Consumer<Throwable> errorHandler, CompletableFuture<Void> done) {
		try (CurrentLock.Scope scope = CurrentLock.attach(this.leadership.lease())) {
			try {
				listen(listener);
			}
			catch (Throwable ex) {
				errorHandler.accept(ex);
			}
		}
		catch (Throwable ex) {
			fail(ex);
		}
		finally {
			leave(done);
		}
	}

	private void listen(Runnable listener) {
		try {
			this.leadership.work().runEvenIfEnded(listener);
		}
		catch (Throwable ex) {
			if (!isInterruptAtTheEnd(ex)) {
				throw ex;
			}
		}
	}

	private void leave(CompletableFuture<Void> done) {
		this.listening.remove(Thread.currentThread());
		done.complete(null);
	}

	private boolean isInterruptAtTheEnd(Throwable ex) {
		return this.leadership.work().isEnded()
				&& NestedExceptionUtils.getMostSpecificCause(ex) instanceof InterruptedException;
	}

	/** This instance would keep others from leading, and not do the work. */
	private void fail(Throwable ex) {
		Throwable first = this.failure.compareAndExchange(null, ex);
		if (first != null && !first.equals(ex)) {
			first.addSuppressed(ex);
		}
		this.leadership.end();
	}

	/** Return whether the current thread runs a listener that the election waits for. */
	boolean isListening() {
		return this.listening.containsKey(Thread.currentThread());
	}

	/** Wait for a while until all listeners have returned. */
	void awaitListeners(Duration timeout) {
		awaitAtMost(listeners(), timeout);
	}

	/** Wait until all listeners have returned, and throw the first exception of one. */
	void finish() {
		listeners().join();
		Throwable first = this.failure.get();
		if (first != null) {
			ReflectionUtils.rethrowRuntimeException(first);
		}
	}

	private CompletableFuture<Void> listeners() {
		return CompletableFuture.allOf(this.listening.values().toArray(CompletableFuture<?>[]::new));
	}

	private void awaitAtMost(CompletableFuture<?> awaited, Duration timeout) {
		if (!awaited.isDone()) {
			CompletableFuture<Void> elapsed = new CompletableFuture<>();
			Future<?> alarm = this.timer.schedule(timeout.toNanos(), () -> elapsed.complete(null));
			CompletableFuture.anyOf(awaited, elapsed).join();
			alarm.cancel(false);
		}
	}

}
