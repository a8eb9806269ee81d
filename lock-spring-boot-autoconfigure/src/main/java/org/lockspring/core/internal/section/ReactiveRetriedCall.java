package org.lockspring.core.internal.section;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Function;

import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.lease.HeldLease;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A {@link RetriedCall} whose attempts are subscriptions. Supports the annotations, and
 * is not intended for applications.
 *
 * @since 0.1.0
 */
public final class ReactiveRetriedCall {

	private ReactiveRetriedCall() {
	}

	/**
	 * Make each subscription to a chain one call.
	 * @param method the locked method
	 * @param retrying subscribes to the method's result once for each attempt
	 * @param <T> the type of the values
	 * @return the chain
	 */
	public static <T> Flux<T> around(Method method, Publisher<T> retrying) {
		return Flux.usingWhen(Mono.fromSupplier(RetriedCall::new),
				(call) -> Flux.from(retrying).contextWrite((context) -> context.put(new Key(method), call)),
				(call) -> Flux.fromIterable(call.finish())
					.concatMap((lease) -> ReactiveCaller.blocking(lease::leaveNowWithoutWaiting, lease.scheduler())));
	}

	/**
	 * Run a chain under its locks, as an attempt of the call {@linkplain #around around}
	 * it if there is one.
	 * @param method the locked method
	 * @param requests the locks of the attempt
	 * @param chain the critical section
	 * @param locking runs a critical section with these requests
	 * @param <T> the type of the values
	 * @return the chain under the locks
	 */
	public static <T> Flux<T> attempt(Method method, List<LockRequest> requests,
			Function<LockLease, Publisher<T>> chain, Function<Function<LockLease, Publisher<T>>, Flux<T>> locking) {
		return Flux.deferContextual((view) -> {
			RetriedCall call = view.getOrDefault(new Key(method), null);
			if (call == null) {
				return locking.apply(chain);
			}
			List<LockLease> kept = List.copyOf(call.resume());
			return locking.apply((lease) -> {
				List<HeldLease> leases = call.begin(requests);
				return Flux.from(chain.apply(lease)).doOnError((ex) -> call.keep(leases));
			}).contextWrite((context) -> kept.isEmpty() ? context : ReactiveLeases.of(context).in(context, kept));
		});
	}

	private record Key(Method method) {

	}

}
