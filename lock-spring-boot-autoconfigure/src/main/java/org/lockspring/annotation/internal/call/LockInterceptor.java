package org.lockspring.annotation.internal.call;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.LockedMethods;
import org.lockspring.annotation.internal.method.PlannedLock;
import org.lockspring.annotation.internal.method.SubmissionGuard;
import org.lockspring.core.LockCallback;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.ReactiveSenderLocks;
import org.lockspring.core.SenderLocks;
import org.lockspring.internal.Memo;
import org.lockspring.internal.report.Reporter;
import org.lockspring.leader.LeaderElection;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.annotation.AdviceMode;

/**
 * Runs a method while its locks are held, for proxies and for AspectJ.
 */
public final class LockInterceptor implements MethodInterceptor {

	private final LockedMethods methods;

	private final LockBeans beans;

	private final InnerAdviceCheck innerAdvice;

	private final CallerSuspension suspension;

	private final Function<LockedMethod, CallPath> paths;

	/** {@code null} for a woven method, or in a proxy that cannot be changed. */
	private final @Nullable Position position;

	private final Supplier<ReactiveLocking> reactive;

	private final ObjectProvider<LeaderElection> candidates;

	private final Map<String, LeaderElection> elections;

	private final Supplier<SenderLocks> senders;

	/** Create an interceptor, which obtains its templates at the first call. */
	public LockInterceptor(ConfigurableBeanFactory beanFactory, AdviceMode mode, SubmissionGuard.Planner guards,
			CallSource source, Reporter reporter) {
		this.methods = new LockedMethods(beanFactory, guards, reporter);
		this.beans = new LockBeans(beanFactory, source, reporter);
		this.innerAdvice = new InnerAdviceCheck(this.beans);
		this.suspension = new CallerSuspension(beanFactory, mode);
		this.paths = (method) -> CallPath.DIRECT;
		this.position = null;
		this.reactive = Memo.of(() -> new ReactiveLocking(beanFactory.getBean(ReactiveLockTemplate.class),
				Memo.of(() -> beanFactory.getBean(ReactiveSenderLocks.class))));
		this.candidates = beanFactory.getBeanProvider(LeaderElection.class);
		this.elections = new ConcurrentHashMap<>();
		this.senders = Memo.of(() -> beanFactory.getBean(SenderLocks.class));
	}

	private LockInterceptor(LockInterceptor shared, Position position, Function<LockedMethod, CallPath> paths) {
		this.methods = shared.methods;
		this.beans = shared.beans;
		this.innerAdvice = shared.innerAdvice;
		this.suspension = shared.suspension;
		this.paths = paths;
		this.position = position;
		this.reactive = shared.reactive;
		this.candidates = shared.candidates;
		this.elections = shared.elections;
		this.senders = shared.senders;
	}

	/** Return the interceptor for one position of a proxy. */
	LockInterceptor at(Position position, Function<LockedMethod, CallPath> paths) {
		return new LockInterceptor(this, position, paths);
	}

	LockBeans beans() {
		return this.beans;
	}

	public LockedMethods methods() {
		return this.methods;
	}

	public InnerAdviceCheck innerAdvice() {
		return this.innerAdvice;
	}

	public CallerSuspension suspension() {
		return this.suspension;
	}

	/**
	 * Obtain the beans of a reactive method before its first call. Spring creates a lazy
	 * bean under a lock, for which an event loop must not wait.
	 */
	public void obtainBeans(LockedMethod method) {
		ReactiveLocking locking = this.reactive.get();
		this.beans.beginsTransaction(method);
		if (!method.senderLocks().isEmpty()) {
			var unused = locking.senders().get();
		}
		if (method.guard() != null) {
			method.guard().obtainBeans();
		}
	}

	@Override
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		LockedMethod method = this.methods.of(invocation);
		CallPath path = this.paths.apply(method);
		if (this.position != null && this.position.equals(path.subscription())) {
			MethodStart.begin(invocation, path);
			return ReactiveLocking.startOver(method, invocation);
		}
		if (this.position != null && !this.position.equals(path.lock())) {
			return LockedCall.reach(this.position, path, (ProxyMethodInvocation) invocation);
		}
		if (!method.joinsTransaction()) {
			return this.suspension.run(method, () -> call(method, invocation));
		}
		if (method.isReactive()) {
			return this.reactive.get().invoke(method, invocation, path);
		}
		SubmissionGuard guard = method.guard();
		if (guard != null) {
			return guard.pass(this.beans.operations(), method.root(invocation),
					method.completion() == LockedMethod.Completion.FUTURE,
					() -> method.senderLocks().isEmpty() ? lock(method, invocation) : receive(method, invocation));
		}
		return method.senderLocks().isEmpty() ? lock(method, invocation) : receive(method, invocation);
	}

	/** Run a method under the locks of its sender, and under its own. */
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	private @Nullable Object receive(LockedMethod method, MethodInvocation invocation) throws Throwable {
		return this.senders.get()
			.executeAll(method.senderKeys(invocation.getThis(), invocation.getArguments()),
					(lease) -> checked(method.watchToken(lease), lock(method, invocation)));
	}

	/** Run a method with the locks that it acquires itself. */
	private @Nullable Object lock(LockedMethod method, MethodInvocation invocation) throws Throwable {

		return (method.leadership() == null) ? call(method, invocation).acquireLeases()
				: lead(method, method.leadership(), invocation);
	}

	private LockedCall call(LockedMethod method, MethodInvocation invocation) {
		return new LockedCall(this.beans, method, this.paths.apply(method), invocation);
	}

	/** Run a method, with its other locks, if this instance leads. */
	@SuppressWarnings("NullAway") // it does not see that a callback may return null
	private @Nullable Object lead(LockedMethod method, PlannedLock leadership, MethodInvocation invocation)
			throws Throwable {
		LeaderElection election = election(leadership.request().key());
		LockCallback<@Nullable Object, Throwable> callback = (lease) -> checked(method.watchToken(lease),
				call(method, invocation).acquireLeases());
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
		return Memo.in(this.elections, name, (absent) -> this.candidates.stream()
			.filter((candidate) -> candidate.getName().equals(name))
			.findFirst()
			.orElseThrow(() -> new IllegalStateException(
					("There is no leader election '%s': the application has not started yet, or the type of "
							+ "this bean was unknown at startup. Call the method from an ApplicationReadyEvent "
							+ "listener or, in the second case, declare a LeaderElection bean")
						.formatted(name))));
	}

}
