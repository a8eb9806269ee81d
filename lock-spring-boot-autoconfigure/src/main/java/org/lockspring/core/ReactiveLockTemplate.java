package org.lockspring.core;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;

import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.section.ReactiveHold;
import org.lockspring.core.internal.section.ReactiveLeases;
import org.lockspring.core.internal.section.SectionRequest;
import org.lockspring.core.internal.section.Sections;
import org.lockspring.internal.RefusalTranslator;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Runs reactive chains under a lock. Each subscription acquires the lock for itself. It
 * releases the lock when it completes, fails, or is cancelled, and signals its end after
 * the release. The thread of the subscriber is never blocked. Inside an R2DBC
 * transaction, the lock is kept until the transaction ends.
 * <p>
 * If Reactor is on the class path, the auto-configuration provides this class as a bean.
 * The backend {@code transaction} has no reactive locks: with that backend, a request in
 * CORRECTNESS fails with an {@link org.lockspring.InvalidLockDefinitionException}.
 * <p>
 * The Reactor context of the chain contains the lease, and {@link #currentLease()}
 * returns it. An inner chain that requests the same key uses the same lease, and so does
 * a chain that is subscribed to inside a blocking critical section of that key.
 * {@link CurrentLock} has the lease only while the function that creates the chain runs.
 * If the chain begins blocking transactions on other threads, they are fenced only with
 * {@link CurrentLock#with}, or if Reactor propagates contexts
 * ({@code spring.reactor.context-propagation=auto}).
 * <p>
 * If the lease is lost in CORRECTNESS, the chain is cancelled and fails with
 * {@link org.lockspring.LockOutcomeUnknownException}. If a fenced transaction of the
 * chain notices the loss first, the chain can fail with the exception of that transaction
 * instead, such as {@link org.lockspring.LockLostException}. In EFFICIENCY, the chain
 * continues, and a warning is logged.
 *
 * @since 0.1.0
 */
public class ReactiveLockTemplate implements AopInfrastructureBean {

	private final LockTemplate template;

	/**
	 * Create a template.
	 * @param template takes the locks
	 */
	public ReactiveLockTemplate(LockTemplate template) {
		this.template = template;
	}

	/**
	 * Run a chain of at most one value under a lock.
	 * @param request the request for the lock
	 * @param chain creates the chain for each subscription, when the lock is held
	 * @param <T> the type of the value
	 * @return the chain under the lock; fails with {@link LockNotAcquiredException} if
	 * the lock was busy for the whole wait time, and as {@link LockOperations#execute}
	 */
	public <T> Mono<T> execute(LockRequest request, Function<LockLease, ? extends Mono<T>> chain) {
		return executeMany(request, chain).singleOrEmpty();
	}

	/**
	 * Run a chain of any number of values under a lock.
	 * @param request the request for the lock
	 * @param chain creates the chain for each subscription, when the lock is held
	 * @param <T> the type of the values
	 * @return the chain under the lock; fails as that of {@link #execute}
	 */
	public <T> Flux<T> executeMany(LockRequest request, Function<LockLease, ? extends Publisher<T>> chain) {
		return run(List.of(request), chain);
	}

	/**
	 * Run a chain under several locks. A subscription acquires all locks or none, as
	 * {@link LockOperations#executeAll} does. Each lock is awaited for its own wait time,
	 * counted from the subscription.
	 * @param requests at least one request. If two requests have the same key, the one in
	 * CORRECTNESS applies
	 * @param chain creates the chain for each subscription, when the locks are held. It
	 * receives the lease of the last key in sort order, and {@link #currentLease(String)}
	 * returns the others
	 * @param <T> the type of the values
	 * @return the chain under the locks; fails as that of {@link #execute}
	 */
	public <T> Flux<T> executeAll(List<LockRequest> requests, Function<LockLease, ? extends Publisher<T>> chain) {
		return run(List.copyOf(requests), chain);
	}

	/**
	 * Run a chain of at most one value under a lock, unless the lock is busy.
	 * @param request the request for the lock
	 * @param chain as {@link #execute}
	 * @param <T> the type of the value
	 * @return the chain under the lock; empty if the lock was busy for the whole wait
	 * time, or if the chain itself is empty. Other failures, such as an unavailable
	 * store, are signaled as by {@link #execute(LockRequest, Function)}
	 */
	public <T> Mono<T> tryExecute(LockRequest request, Function<LockLease, ? extends Mono<T>> chain) {
		return tryExecuteMany(request, chain).singleOrEmpty();
	}

	/**
	 * Run a chain of any number of values under a lock, unless the lock is busy.
	 * @param request the request for the lock
	 * @param chain as {@link #executeMany}
	 * @param <T> the type of the values
	 * @return the chain under the lock; empty if the lock was busy for the whole wait
	 * time, or if the chain itself is empty. Other failures, such as an unavailable
	 * store, are signaled as by {@link #execute(LockRequest, Function)}
	 */
	public <T> Flux<T> tryExecuteMany(LockRequest request, Function<LockLease, ? extends Publisher<T>> chain) {
		return Flux.defer(() -> {
			AtomicBoolean begun = new AtomicBoolean();
			return this.<T>run(List.of(request), (lease) -> {
				begun.set(true);
				return chain.apply(lease);
				// The chain may signal the same exception, for another lock
			}).onErrorComplete((ex) -> ex instanceof LockNotAcquiredException && !begun.get());
		});
	}

	/**
	 * Run a chain of at most one value under a lock in EFFICIENCY. The lock has the ttl
	 * {@code lock.ttl} (30 seconds by default) and the wait time {@code lock.wait-time}
	 * (zero by default).
	 * @param key the key of the lock
	 * @param chain as {@link #execute(LockRequest, Function)}
	 * @param <T> the type of the value
	 * @return the chain under the lock
	 * @throws org.lockspring.LockKeyException if the key is blank
	 */
	public <T> Mono<T> execute(String key, Function<LockLease, ? extends Mono<T>> chain) {
		return execute(LockRequest.of(key), chain);
	}

	/**
	 * Run a chain of any number of values under a lock in EFFICIENCY. The lock has the
	 * ttl {@code lock.ttl} (30 seconds by default) and the wait time
	 * {@code lock.wait-time} (zero by default).
	 * @param key the key of the lock
	 * @param chain as {@link #executeMany(LockRequest, Function)}
	 * @param <T> the type of the values
	 * @return the chain under the lock
	 * @throws org.lockspring.LockKeyException if the key is blank
	 */
	public <T> Flux<T> executeMany(String key, Function<LockLease, ? extends Publisher<T>> chain) {
		return executeMany(LockRequest.of(key), chain);
	}

	private <T> Flux<T> run(List<LockRequest> requests, Function<LockLease, ? extends Publisher<T>> chain) {
		return Flux.deferContextual((context) -> {
			Sections sections = this.template.sections();
			SectionRequest request = SectionRequest.of(sections.engine(), requests, SectionRequest.Use.CALLBACK, true);
			ReactiveLeases outer = ReactiveLeases.of(context);
			return ReactiveHold.currentTransaction(sections)
				.flatMapMany((transaction) -> new ReactiveHold(sections, request, outer, transaction.orElse(null))
					.run(chain))
				.onErrorMap(LockNotAcquiredException.class,
						context.<RefusalTranslator>getOrEmpty(RefusalTranslator.class)
							.orElse(RefusalTranslator.NONE)::translate);
		});
	}

	/**
	 * Return the innermost lease of the subscribing chain.
	 * @return the lease; fails with {@link IllegalStateException} if neither the chain
	 * nor the subscribing thread holds a lease
	 */
	public static Mono<LockLease> currentLease() {
		return currentLease((lease) -> true, "No lock");
	}

	/**
	 * Return the lease that the subscribing chain holds of one key.
	 * @param key the key, as it was requested
	 * @return the innermost lease of that key; fails with {@link IllegalStateException}
	 * if neither the chain nor the subscribing thread holds that key
	 */
	public static Mono<LockLease> currentLease(String key) {
		return currentLease((lease) -> lease.key().equals(key), "No lock " + LockRequest.describe(key));
	}

	/**
	 * Return the leases that the subscribing chain and the subscribing thread hold.
	 * @return the leases, innermost first; may be empty
	 */
	public static Mono<List<LockLease>> currentLeases() {
		return Mono.deferContextual((context) -> Mono.just(List.copyOf(ReactiveLeases.of(context).leases())));
	}

	private static Mono<LockLease> currentLease(Predicate<LockLease> which, String missing) {
		return Mono.deferContextual(
				(context) -> Mono.justOrEmpty(ReactiveLeases.of(context).leases().stream().filter(which).findFirst()))
			.switchIfEmpty(Mono.error(() -> new IllegalStateException(missing + " is held by this chain. Was the "
					+ "@DistributedLock method called through its Spring bean, and not on 'this'?")));
	}

}
