package org.lockspring.annotation;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockOperations;
import org.lockspring.core.MethodCallback;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.ReactiveSenderLocks;
import org.lockspring.core.SenderLocks;
import org.lockspring.leader.LeaderElection;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.annotation.AdviceMode;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.util.Assert;
import org.springframework.util.function.SingletonSupplier;

/**
 * Runs a method while its locks are held, for proxies and for AspectJ.
 */
final class LockInterceptor implements MethodInterceptor {

	/** Its threads wait for futures that notify nobody of their completion. */
	private static final SimpleAsyncTaskExecutor waiting = new SimpleAsyncTaskExecutor("lock-future-");

	static {
		waiting.setDaemon(true);
	}

	private final LockedMethods methods;

	private final Supplier<LockOperations> operations;

	private final Supplier<ReactiveLocking> reactive;

	private final ObjectProvider<LeaderElection> candidates;

	private final Map<String, LeaderElection> elections = new ConcurrentHashMap<>();

	private final OnceCalls once;

	private final Supplier<SenderLocks> senders;

	/** Create an interceptor, which obtains its templates at the first call. */
	LockInterceptor(ConfigurableBeanFactory beanFactory, AdviceMode mode) {
		this.methods = new LockedMethods(beanFactory, mode);
		this.operations = SingletonSupplier.of(() -> beanFactory.getBean(LockOperations.class));
		this.reactive = SingletonSupplier.of(() -> new ReactiveLocking(beanFactory.getBean(ReactiveLockTemplate.class),
				beanFactory.getBeanProvider(ReactiveSenderLocks.class)));
		this.candidates = beanFactory.getBeanProvider(LeaderElection.class);
		this.once = new OnceCalls(beanFactory);
		this.senders = SingletonSupplier.of(() -> beanFactory.getBean(SenderLocks.class));
	}

	LockedMethods methods() {
		return this.methods;
	}

	@Override
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		Object target = invocation.getThis();
		LockedMethod method = this.methods.get(invocation.getMethod(),
				(target != null) ? target.getClass() : invocation.getMethod().getDeclaringClass());
		if (method.isReactive()) {
			return this.reactive.get().invoke(method, invocation);
		}
		if (!method.senderLocks().isEmpty()) {
			return this.senders.get()
				.executeAll(method.senderKeys(target, invocation.getArguments()),
						(lease) -> checked(method.watchToken(lease), lock(method, invocation)));
		}
		// An ordinary call gets one frame less in each stack trace
		return (method.leadership() != null) ? lock(method, invocation)
				: run(method, invocation, locks(method, invocation));
	}

	/** Run a method with the locks that it acquires itself. */
	private @Nullable Object lock(LockedMethod method, MethodInvocation invocation) throws Throwable {
		if (method.locks().isEmpty()) {
			return invocation.proceed();
		}
		return (method.leadership() == null) ? run(method, invocation, locks(method, invocation))
				: lead(method, method.leadership(), invocation);
	}

	/** Return the locks of one call, in the order in which they are acquired. */
	private List<PlannedLock> locks(LockedMethod method, MethodInvocation invocation) {
		List<PlannedLock> locks = method.locks(invocation.getThis(), invocation.getArguments());
		return !method.hasTokens() || isOneTransaction(method, invocation) ? locks
				: locks.stream().map(PlannedLock::withoutTransaction).toList();
	}

	/** Run a method, with its other locks, if this instance leads. */
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	private @Nullable Object lead(LockedMethod method, PlannedLock leadership, MethodInvocation invocation)
			throws Throwable {
		LeaderElection election = election(leadership.request().key());
		LockCallback<@Nullable Object, Throwable> callback = (lease) -> checked(method.watchToken(lease),
				run(method, invocation, locks(method, invocation)));
		boolean interrupt = Objects.requireNonNull(leadership.leader()).interrupt();
		Optional<Object> result = interrupt ? election.executeInterruptibly(callback) : election.execute(callback);
		return result.orElseGet(method::skipped);
	}

	/** Run a check after a call. A callback would add frames to stack traces. */
	private static @Nullable Object checked(Runnable check, @Nullable Object result) {
		check.run();
		return result;
	}

	private LeaderElection election(String name) {
		return this.elections.computeIfAbsent(name, (absent) -> this.candidates.stream()
			.filter((candidate) -> candidate.getName().equals(name))
			.findFirst()
			.orElseThrow(
					() -> new IllegalStateException(("There is no election of the leader '%s': the application has "
							+ "not started yet, or it did not know the type of this bean then. Call the method from a "
							+ "listener of the ApplicationReadyEvent or, in the second case, declare a LeaderElection bean")
						.formatted(name))));
	}

	/**
	 * Run a method, unless its work has been done in the current period.
	 * @param found receives the run that has done the work
	 */
	private @Nullable Object runOnce(LockedMethod method, MethodInvocation invocation, PlannedLock lock,
			LockLease lease, AtomicReference<@Nullable LockRun> found) throws Throwable {
		Call<@Nullable Object> work = new Call<>(method) {

			@Override
			@SuppressWarnings("NullAway") // it does not see that a callback may return
											// null
			public @Nullable Object doWithLock(LockLease held) throws Throwable {
				return invocation.proceed();
			}

		};
		Function<LockRun, @Nullable Object> done = (run) -> {
			found.set(run);
			return method.skipped();
		};
		return this.once.execute(method, lock, lease, work, done);
	}

	/**
	 * Return whether the call is one transaction, and no code of the application runs
	 * between the lock and its beginning.
	 */
	private boolean isOneTransaction(LockedMethod method, MethodInvocation invocation) {
		PlannedOnce planned = method.isOnce() ? method.locks().get(0).once() : null;
		if (planned != null && planned.job() != null && planned.job().repeatFailed()) {
			return true; // the library begins the transaction
		}
		if (method.completion() == LockedMethod.Completion.RETURN && method.hasTokens()
				&& invocation instanceof ProxyMethodInvocation call && call.getProxy() instanceof Advised proxy) {
			boolean locked = false;
			for (Advisor advisor : proxy.getAdvisors()) {
				if (locked && LockAdvisors.appliesTo(advisor, method)
						&& !(advisor.getAdvice() instanceof ExposeInvocationInterceptor)) {
					return LockAdvisors.isTransactional(advisor.getAdvice());
				}
				locked |= equals(advisor.getAdvice());
			}
		}
		return false;
	}

	/** Acquire the locks, all or none, and run the method. */
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	private @Nullable Object run(LockedMethod method, MethodInvocation invocation, List<PlannedLock> locks)
			throws Throwable {
		if (locks.isEmpty()) {
			return invocation.proceed();
		}
		PlannedLock first = locks.get(0);
		if (!this.once.admit(method, first)) {
			return method.skipped();
		}
		List<LockRequest> requests = PlannedLock.requests(locks);
		AtomicBoolean begun = new AtomicBoolean();
		AtomicReference<@Nullable LockRun> done = new AtomicReference<>();
		Object result;
		try {
			if (method.completion() == LockedMethod.Completion.FUTURE) {
				Call<CompletionStage<Object>> work = new Call<>(method) {

					@Override
					public CompletionStage<Object> doWithLock(LockLease lease) throws Throwable {
						begun.set(true);
						return stage(invocation.proceed());
					}

				};
				return this.operations.get()
					.executeAllAsync(requests, RetryInterceptor.attempt(method, requests, work));
			}
			Call<@Nullable Object> work = new Call<>(method) {

				@Override
				public @Nullable Object doWithLock(LockLease lease) throws Throwable {
					begun.set(true);
					return (first.once() != null) ? runOnce(method, invocation, first, lease, done)
							: invocation.proceed();
				}

			};
			result = this.operations.get().executeAll(requests, RetryInterceptor.attempt(method, requests, work));
		}
		catch (LockOutcomeUnknownException ex) {
			if (done.get() == null) {
				throw ex;
			}
			// This call has done nothing
			result = method.skipped();
		}
		catch (LockNotAcquiredException ex) {
			// The method itself may throw it, for another lock
			if (begun.get() || !PlannedLock.skips(locks, ex) || Thread.currentThread().isInterrupted()) {
				throw ex;
			}
			return method.skipped();
		}
		LockRun run = done.get();
		if (run != null && first.onBusy() == OnBusy.THROW) {
			// Thrown under the lock, it would roll back a transaction that has the lock
			throw new WorkAlreadyDoneException(run);
		}
		return result;
	}

	@SuppressWarnings("unchecked")
	private static CompletionStage<@Nullable Object> stage(@Nullable Object result) {
		Assert.state(result != null, "The method returned null instead of a future");
		if (result instanceof CompletionStage<?> stage) {
			return (CompletionStage<@Nullable Object>) stage;
		}
		Future<@Nullable Object> future = (Future<@Nullable Object>) result;
		CompletableFuture<@Nullable Object> stage = new CompletableFuture<>();
		Executor executor = future.isDone() ? Runnable::run : waiting;
		executor.execute(() -> {
			try {
				stage.complete(future.get());
			}
			catch (ExecutionException ex) {
				stage.completeExceptionally((ex.getCause() != null) ? ex.getCause() : ex);
			}
			catch (CancellationException | InterruptedException ex) {
				stage.completeExceptionally(ex);
			}
		});
		return stage;
	}

	/** Calls a locked method. A lambda inside it would add a frame to stack traces. */
	private abstract static class Call<T extends @Nullable Object> implements MethodCallback<T, Throwable> {

		private final LockedMethod locked;

		Call(LockedMethod locked) {
			this.locked = locked;
		}

		@Override
		public boolean hasSeparateWaitTimes() {
			return true;
		}

		@Override
		public Method method() {
			return this.locked.method();
		}

		@Override
		public Class<?> type() {
			return this.locked.type();
		}

	}

}
