package org.lockspring.annotation.internal.call;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.OnBusy;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.annotation.internal.method.SubmissionGuard;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.ReactiveSenderLocks;
import org.lockspring.core.internal.section.ReactiveRetriedCall;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.Assert;

/**
 * Runs reactive methods and coroutines while their locks are held. The JVM loads this
 * class only for such a method, because Reactor is optional.
 *
 * @param template acquires the locks
 * @param senders checks the locks of clients
 */
public record ReactiveLocking(ReactiveLockTemplate template, Supplier<ReactiveSenderLocks> senders) {

	/** Return whether the application finds the fencing tokens of a reactive request. */
	public static boolean findsHeaders(BeanFactory beanFactory) {
		return beanFactory.getBeanProvider(ReactiveSenderLocks.class).getIfAvailable() != null;
	}

	/**
	 * Return a publisher of the method's return type. Each subscription acquires the
	 * locks, and calls the method when it holds them.
	 */
	Object invoke(LockedMethod method, MethodInvocation invocation, CallPath path) {
		MethodStart start = MethodStart.begin(invocation, path);
		boolean coroutine = method.completion() == LockedMethod.Completion.COROUTINE;
		ReactiveAdapter adapter = adapter(method);
		Supplier<Flux<Object>> lock = () -> {
			List<PlannedLock> planned = method.locks(invocation.getThis(), invocation.getArguments());
			List<PlannedLock> locks = (!method.hasTokens() || path.transactional()) ? planned
					: planned.stream().map(PlannedLock::withoutTransaction).toList();
			return run(method, locks, () -> {
				Runnable end = start.watch(PlannedLock.requests(locks));
				Publisher<Object> work = proceed(adapter, coroutine, invocation);
				return start.hasStarted() ? work : Flux.from(work).doOnTerminate(end);
			});
		};
		Flux<Object> locked = method.senderLocks().isEmpty() ? Flux.defer(lock) : Flux.defer(() -> this.senders.get()
			.executeAll(method.senderKeys(invocation.getThis(), invocation.getArguments()), () -> {
				Runnable check = method.watchToken(CurrentLock.lease());
				return lock.get().doOnComplete(check);
			}));
		SubmissionGuard guard = method.guard();
		Flux<Object> call = (guard == null) ? locked
				: guard.reactive().pass(this.template, method.root(invocation), locked);
		return adapter.fromPublisher(adapter.isMultiValue() ? call : call.singleOrEmpty());
	}

	private static ReactiveAdapter adapter(LockedMethod method) {
		// Spring expects these types in place of a suspending function's own
		Class<?> type = (method.completion() != LockedMethod.Completion.COROUTINE) ? method.returnType()
				: method.returnsFlow() ? Flux.class : Mono.class;
		ReactiveAdapter adapter = ReactiveAdapterRegistry.getSharedInstance().getAdapter(type);
		Assert.state(adapter != null, () -> "No adapter for " + type);
		return adapter;
	}

	/**
	 * Let each subscription pass all advice anew. Spring Security continues the same
	 * invocation for each one, so a second subscription would skip the lock behind it.
	 */
	static Object startOver(LockedMethod method, MethodInvocation invocation) {
		ReactiveAdapter adapter = adapter(method);
		Flux<Object> call = Flux.defer(() -> proceed(adapter, false, invocation));
		return adapter.fromPublisher(adapter.isMultiValue() ? call : call.singleOrEmpty());
	}

	/** Return a result of {@code @Retryable} whose attempts share their leases. */
	static @Nullable Object retried(LockedMethod method, @Nullable Object result) {
		ReactiveAdapter adapter = ReactiveAdapterRegistry.getSharedInstance().getAdapter(method.returnType());
		if (adapter == null || result == null) {
			return result;
		}
		Flux<Object> call = ReactiveRetriedCall.around(method.method(), adapter.toPublisher(result));
		return adapter.fromPublisher(adapter.isMultiValue() ? call : call.singleOrEmpty());
	}

	private static Publisher<Object> proceed(ReactiveAdapter adapter, boolean coroutine, MethodInvocation invocation) {
		@Nullable Object[] args = invocation.getArguments();
		try {
			// An invocation can proceed only once, and there may be several subscriptions
			MethodInvocation clone = ((ProxyMethodInvocation) invocation)
				.invocableClone(coroutine ? CoroutineLeases.addTo(args) : args);
			// Aspects look for it on their thread, which may not be that of earlier
			// advice
			return adapter.toPublisher(ExposeInvocationInterceptor.INSTANCE.invoke(clone));
		}
		catch (Throwable ex) {
			return Mono.error(ex);
		}
	}

	/** Acquire the locks, all or none, and run the work. */
	private Flux<Object> run(LockedMethod method, List<PlannedLock> locks, Supplier<Publisher<Object>> work) {
		if (locks.isEmpty()) {
			return Flux.from(work.get());
		}
		return method.hasMinHold() ? ReactiveRetriedCall.attempt(method.method(), PlannedLock.requests(locks),
				(lease) -> work.get(), (attempt) -> lock(method, locks, attempt))
				: lock(method, locks, (lease) -> work.get());
	}

	private Flux<Object> lock(LockedMethod method, List<PlannedLock> locks,
			Function<LockLease, Publisher<Object>> work) {
		AtomicBoolean begun = new AtomicBoolean();
		Function<LockLease, Publisher<Object>> chain = (lease) -> {
			begun.set(true);
			return work.apply(lease);
		};
		Function<LockNotAcquiredException, Throwable> advised = (busy) -> begun.get() ? busy
				: ScheduledRefusals.advise(method, busy);
		if (locks.size() == 1) {
			// A subclass or a stub of the template may know only these methods
			LockRequest request = locks.get(0).request();
			return (locks.get(0).onBusy() == OnBusy.SKIP) ? this.template.tryExecuteMany(request, chain)
					: this.template.executeMany(request, chain).onErrorMap(LockNotAcquiredException.class, advised);
		}
		return this.template.executeAll(PlannedLock.requests(locks), chain)
			.onErrorComplete((ex) -> ex instanceof LockNotAcquiredException busy && !begun.get()
					&& PlannedLock.skips(locks, busy))
			.onErrorMap(LockNotAcquiredException.class, advised);
	}

}
