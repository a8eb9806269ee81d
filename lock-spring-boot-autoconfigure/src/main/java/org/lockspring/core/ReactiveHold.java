package org.lockspring.core;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Schedulers;

/**
 * The lock of one subscription.
 *
 * @param outer the leases of the chain around this one
 * @param transaction the transaction around this chain, which keeps the lock
 */
record ReactiveHold(LockTemplate template, LockRequest request, ReactiveLeases outer,
		ReactiveParticipant.@Nullable Transaction transaction) {

	static Mono<Optional<ReactiveParticipant.Transaction>> currentTransaction(LockTemplate template) {
		for (LeaseParticipant participant : template.leases().participants()) {
			if (participant instanceof ReactiveParticipant reactive) {
				return reactive.currentTransaction().singleOptional();
			}
		}
		return Mono.just(Optional.empty());
	}

	/**
	 * Acquire the lock and run a chain.
	 * @param skips whether the result is empty if the lock is busy
	 */
	<T> Flux<T> run(Function<LockLease, ? extends Publisher<T>> body, boolean skips) {
		ReactiveParticipant.Transaction open = this.transaction;
		if (open == null) {
			return hold(body, skips);
		}
		if (this.outer.leases().stream().anyMatch((lease) -> lease.key().equals(this.request.key()))) {
			// The critical section around this one has the turn
			return hold(body, skips);
		}
		Duration waitTime = this.template.leases().waitTime(this.request);
		Flux<T> busy = skips ? Flux.empty()
				: Flux.error(() -> new LockNotAcquiredException(
						"Lock %s was not obtained within %d ms: held by a concurrent branch of the same transaction"
							.formatted(this.request.description(), waitTime.toMillis())));
		return ReactiveKeptLeases.of(open)
			.inTurn(this.request.key(), waitTime,
					(left) -> new ReactiveHold(this.template, this.request.withWaitTime(left), this.outer, open)
						.hold(body, skips),
					busy);
	}

	private <T> Flux<T> hold(Function<LockLease, ? extends Publisher<T>> body, boolean skips) {
		Mono<Void> resumed = (this.transaction != null) ? this.transaction.resumed() : Mono.empty();
		// "handle" is the operator that restores the thread locals of the subscriber
		Mono<LockedSection> attempt = Mono.just(this.request)
			.<Consumer<LeaseEvent>>handle((request, sink) -> sink.next(this.template.leases().observe(request)))
			.flatMap((observer) -> Mono.create((sink) -> acquire(sink, observer)));
		Mono<LockedSection> acquired = attempt.onErrorResume(this.template.leases()::recovers, (ex) -> attempt);
		acquired = acquired.onErrorResume(LockUnavailableException.class,
				(ex) -> Mono.fromSupplier(() -> this.template.withoutLock(List.of(this.request), ex)));
		if (skips) {
			acquired = acquired.onErrorResume(LockNotAcquiredException.class, (ex) -> Mono.empty());
		}
		// The lock is left before the chain ends: usingWhen would wrap an exception
		return Flux.usingWhen(acquired,
				(section) -> Flux.from(run(section, body))
					.concatWith(leave(() -> section.leave(null)).then(Mono.empty()))
					.onErrorResume((ex) -> resumed.then(leave(() -> section.leave(ex)))

						.then(Mono.error(ex))),
				(section) -> Mono.empty(), (section, failure) -> Mono.empty(), (section) -> leave(section::cancel));
	}

	/**
	 * Acquire the lock. No thread waits for the answer. The sink either passes the lease
	 * on or is cancelled, also if both happen in the same instant.
	 */
	private void acquire(MonoSink<LockedSection> sink, Consumer<LeaseEvent> observer) {
		Disposable.Swap cancellation = Disposables.swap();
		sink.onCancel(cancellation);
		SenderLease sent = this.outer.with(() -> this.template.heldBySender(this.request));
		if (sent != null) {
			sink.success(new LockedSection(sent, List.of()));
			return;
		}
		HeldLease held = this.outer.with(() -> this.template.leases().reenter(this.request));
		if (held != null && this.transaction == null) {
			reentered(held, sink, cancellation);
			return;
		}
		// The chain may continue on this thread, and must not find leases bound to it
		this.template.blocking().execute(() -> {
			try {
				HeldLease entered = (held != null) ? held : reenterKept();
				if (entered != null) {
					reentered(entered, sink, cancellation);
					return;
				}
				HeldLease asked = this.outer.with(() -> this.template.leases().ask(this.request, blocking(), observer));
				cancellation
					.replace(() -> this.template.blocking().execute(() -> this.template.leases().cancel(asked)));
				var unused = asked.answer()
					.whenCompleteAsync((granted, ex) -> answered(asked, sink, cancellation), this.template.blocking());
			}
			catch (RuntimeException | Error ex) {
				fail(ex, sink, cancellation);
			}
		});
	}

	private @Nullable HeldLease reenterKept() {
		return (this.transaction == null) ? null
				: ReactiveKeptLeases.of(this.transaction)
					.prepare(this.request)
					.with(() -> this.template.leases().reenter(this.request));
	}

	private void reentered(HeldLease held, MonoSink<LockedSection> sink, Disposable.Swap cancellation) {
		LockedSection section = new LockedSection(held);
		ReactiveParticipant.Transaction open = this.transaction;
		if (open != null) {
			try {
				open.enter(held, () -> keep(held, open));
			}
			catch (RuntimeException | Error ex) {
				section.leave(ex);
				throw ex;
			}
		}
		cancellation.replace(() -> this.template.blocking().execute(section::cancel));
		sink.success(section);
	}

	private void answered(HeldLease asked, MonoSink<LockedSection> sink, Disposable cancellation) {
		try {
			HeldLease admitted = this.outer.with(() -> admit(asked));
			sink.success(new LockedSection(admitted));
		}
		catch (RuntimeException | Error ex) {
			fail(ex, sink, cancellation);
		}
	}

	private HeldLease admit(HeldLease asked) {
		ReactiveParticipant.Transaction open = this.transaction;
		if (open == null) {
			return this.template.leases().admit(asked);
		}
		asked.requireGranted();
		try {
			open.enter(asked, () -> keep(this.template.leases().admit(asked), open));
			return asked;
		}
		catch (RuntimeException | Error ex) {
			asked.failed(ex);
			ReactiveKeptLeases.of(open).discard(asked);
			asked.leave(false);
			throw ex;
		}
	}

	private void keep(HeldLease held, ReactiveParticipant.Transaction open) {
		ReactiveKeptLeases kept = ReactiveKeptLeases.of(open);
		if (kept.add(held) && !open.keep(leave(() -> kept.release(held)))) {
			kept.discard(held);
		}
	}

	private static void fail(Throwable failure, MonoSink<LockedSection> sink, Disposable cancellation) {
		// Reactor would log an error that nobody receives
		if (!cancellation.isDisposed()) {
			sink.error(failure);
		}
	}

	/** Runs what may block, with the leases of the chain around this one. */
	private Executor blocking() {
		return (task) -> this.template.blocking().execute(() -> this.outer.with(() -> {
			task.run();
			return true;
		}));
	}

	private <T> Publisher<T> run(LockedSection section, Function<LockLease, ? extends Publisher<T>> body) {
		Flux<T> chain = Flux.defer(() -> this.outer.with(() -> {
			try (CurrentLock.Scope scope = section.begin()) {
				return body.apply(section.lease());
			}
		}));
		if (section.lease() instanceof HeldLease held && held.mode() == LockMode.CORRECTNESS) {
			chain = untilLost(chain, held);
		}
		return chain.contextWrite((context) -> this.outer.in(context, section.lease()));
	}

	private <T> Flux<T> untilLost(Flux<T> chain, HeldLease held) {
		// takeUntilOther passes an error on, but lets the chain run
		Disposable.Swap running = Disposables.swap();
		Mono<Void> end = Mono.fromFuture(held.loss(), true)
			.publishOn(Schedulers.fromExecutor(this.template.blocking()))
			.doOnNext((lost) -> running.dispose())
			.then(Mono.error(() -> LockedSection.outcomeUnknown(held.loss().join())));
		return chain.doOnSubscribe((subscription) -> running.update(subscription::cancel)).takeUntilOther(end);
	}

	/** Leave the lock on a thread that may block, and complete afterwards. */
	private Mono<Void> leave(Runnable leaving) {
		return Mono.fromFuture(() -> CompletableFuture.runAsync(leaving, this.template.blocking()), true);
	}

}
