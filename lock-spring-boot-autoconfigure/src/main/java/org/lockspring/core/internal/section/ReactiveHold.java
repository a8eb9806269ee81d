package org.lockspring.core.internal.section;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.hook.ReactiveParticipant;
import org.lockspring.core.internal.lease.TokenUse;
import org.lockspring.core.internal.queue.LockScheduler;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Schedulers;

/**
 * The critical section of one subscription.
 *
 * @param outer the leases of the chain around this one
 * @param transaction the transaction around this chain, which keeps the locks
 */
public record ReactiveHold(Sections sections, SectionRequest request, ReactiveLeases outer,
		ReactiveParticipant.@Nullable Transaction transaction) {

	public static Mono<Optional<ReactiveParticipant.Transaction>> currentTransaction(Sections sections) {
		for (LeaseHooks participant : sections.engine().participants()) {
			if (participant instanceof ReactiveParticipant reactive) {
				return reactive.currentTransaction().singleOptional();
			}
		}
		return Mono.just(Optional.empty());
	}

	/** Acquire the locks and run a chain. */
	public <T> Flux<T> run(Function<LockLease, ? extends Publisher<T>> body) {
		if (this.transaction == null) {
			return hold(body);
		}
		// The critical section around this one has the turn for its own keys
		Set<String> held = this.outer.leases().stream().map(LockLease::key).collect(Collectors.toSet());
		List<LockRequest> others = completeRequests().filter((wanted) -> !held.contains(wanted.key())).toList();
		return ReactiveKeptLeases.of(this.transaction)
			.inTurn(others, () -> Duration.ofNanos(scheduler().now() - this.request.since()), hold(body));
	}

	private Stream<LockRequest> completeRequests() {
		return this.request.requests().stream().map(this.sections.engine().settings()::complete);
	}

	private <T> Flux<T> hold(Function<LockLease, ? extends Publisher<T>> body) {
		Mono<Void> resumed = (this.transaction != null) ? this.transaction.resumed() : Mono.empty();
		// "handle" is the operator that restores the thread locals of the subscriber
		Mono<LockedSection> opened = Mono.just(this.request)
			.<ReactiveCaller>handle((wanted, sink) -> sink.next(caller()))
			.flatMap((caller) -> Mono.create((sink) -> open(caller, sink)));
		// The locks are left before the chain ends: usingWhen would wrap an exception
		return Flux.usingWhen(opened,
				(section) -> Flux.from(run(section, body))
					.concatWith(leave(() -> section.leave(null)).then(Mono.empty()))
					.onErrorResume((ex) -> resumed.then(leave(() -> section.leave(ex))).then(Mono.error(ex))),
				(section) -> Mono.empty(), (section, failure) -> Mono.empty(), (section) -> leave(section::cancel));
	}

	private ReactiveCaller caller() {
		Map<String, Consumer<LeaseEvent>> observers = new HashMap<>();
		completeRequests().forEach((wanted) -> {
			LockBackend backend = this.sections.engine().coordinator().backends().get(wanted.mode());
			// A sender's lock needs no store
			if (backend != null) {
				backend.noteCaller();
				observers.put(wanted.key(), this.sections.observe(wanted));
			}
		});
		return new ReactiveCaller(TokenUse.origin(this.request.requests().get(0)), scheduler(), this.outer,
				this.transaction, observers);
	}

	/**
	 * Open the section. No thread waits for the locks. The sink either passes the section
	 * on or is cancelled, also if both happen in the same instant.
	 */
	private void open(ReactiveCaller caller, MonoSink<LockedSection> sink) {
		Disposable.Swap cancellation = Disposables.swap();
		sink.onCancel(cancellation);
		PendingSection pending = this.outer.with(() -> this.sections.open(this.request, caller));
		cancellation.replace(pending::cancel);
		caller.whenDone(pending::isDone, () -> {
			LockedSection section;
			try {
				section = pending.get();
			}
			catch (Throwable ex) {
				// Reactor would log an error that nobody receives
				if (!cancellation.isDisposed()) {
					sink.error(ex);
				}
				return;
			}
			cancellation.replace(() -> scheduler().execute(section::cancel));
			sink.success(section);
		});
	}

	private <T> Publisher<T> run(LockedSection section, Function<LockLease, ? extends Publisher<T>> body) {
		Flux<T> chain = Flux.defer(() -> this.outer.with(() -> {
			section.use();
			try (CurrentLock.Scope scope = section.bind()) {
				return body.apply(section.lease());
			}
		}));
		CompletableFuture<RuntimeException> stop = section.stop();
		return ((stop != null) ? until(stop, chain) : chain)
			.contextWrite((context) -> this.outer.in(context, section.leases()));
	}

	private <T> Flux<T> until(CompletableFuture<RuntimeException> stop, Flux<T> chain) {
		// takeUntilOther passes an error on, but lets the chain run
		Disposable.Swap running = Disposables.swap();
		Mono<Void> end = Mono.fromFuture(stop, true)
			.publishOn(Schedulers.fromExecutor(scheduler()))
			.doOnNext((failure) -> running.dispose())
			.flatMap(Mono::error);
		return chain.doOnSubscribe((subscription) -> running.update(subscription::cancel)).takeUntilOther(end);
	}

	private Mono<Void> leave(Runnable leaving) {
		return ReactiveCaller.blocking(leaving, scheduler());
	}

	private LockScheduler scheduler() {
		return this.sections.engine().scheduler();
	}

}
