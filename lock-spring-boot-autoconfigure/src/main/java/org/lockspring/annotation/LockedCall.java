package org.lockspring.annotation;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.LockUnavailableException;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.core.MethodCallback;
import org.lockspring.internal.DeniableWork;
import org.lockspring.internal.PendingAdvice;

import org.springframework.aop.ProxyMethodInvocation;

/**
 * One call of a method that returns a value or a future, on its {@link CallPath}. It
 * acquires leases at the lock's position. The transaction of {@code once}, and locks that
 * belong to a transaction, follow at the transaction's position.
 */
final class LockedCall {

	private static final String ATTRIBUTE = LockedCall.class.getName();

	private final LockBeans beans;

	private final LockedMethod method;

	private final CallPath path;

	private final MethodInvocation invocation;

	private final MethodStart start;

	/** The locks to acquire at the lock's position. */
	private final List<PlannedLock> outer;

	/** The locks to acquire at the transaction's position. */
	private final List<PlannedLock> inner;

	/** {@code null} unless advice lies between leases and the transaction's position. */
	private final @Nullable PendingAdvice advice;

	private volatile @Nullable LockLease lease;

	/** Whether the wait for the tick needs the database that the advice chooses. */
	private volatile boolean unadmitted;

	/** The run that has already done the work. */
	private volatile @Nullable LockRun found;

	private volatile @Nullable WorkAlreadyDoneException done;

	/**
	 * Prepare a call.
	 * @throws org.lockspring.LockKeyException if it has no usable key
	 */
	LockedCall(LockBeans beans, LockedMethod method, CallPath path, MethodInvocation invocation) {
		this.beans = beans;
		this.method = method;
		this.path = path;
		this.invocation = invocation;
		this.start = MethodStart.of(invocation, path);
		List<PlannedLock> planned = method.locks(invocation.getThis(), invocation.getArguments());
		List<PlannedLock> locks = (!method.hasTokens() || isOneTransaction()) ? planned
				: planned.stream().map(PlannedLock::withoutTransaction).toList();
		boolean advised = path.transaction() != null;
		this.outer = advised ? locks.stream().filter((lock) -> !beans.isInTransaction(lock)).toList() : locks;
		this.inner = advised ? locks.stream().filter(beans::isInTransaction).toList() : List.of();
		this.advice = (advised && !this.outer.isEmpty()) ? new PendingAdvice() : null;
		if (path.start() != null && method.hasKeyFromBean()) {
			new ChangedKeyCheck(method, planned, beans.mistakes()).attachTo((ProxyMethodInvocation) invocation);
		}
		if (advised) {
			((ProxyMethodInvocation) invocation).setUserAttribute(ATTRIBUTE, this);
		}
	}

	/**
	 * Return whether the call is one transaction, and no code of the application runs
	 * between the lock and its beginning.
	 */
	private boolean isOneTransaction() {
		return this.path.transaction() == null && (this.method.isOnceInTransaction()
				|| (this.path.transactional() && this.method.completion() == LockedMethod.Completion.RETURN));
	}

	/** Continue the call of an invocation at a position behind its lock. */
	static @Nullable Object reach(Position.Kind position, MethodInvocation invocation) throws Throwable {
		ProxyMethodInvocation proxied = (ProxyMethodInvocation) invocation;
		if (proxied.getUserAttribute(ATTRIBUTE) instanceof LockedCall call
				&& Objects.requireNonNull(call.path.transaction()).kind() == position) {
			ChainIndex here = new ChainIndex(invocation);
			try {
				return call.begin(() -> proceed(position, proxied));
			}
			finally {
				here.rewind();
			}
		}
		return proceed(position, proxied);
	}

	private static @Nullable Object proceed(Position.Kind position, ProxyMethodInvocation invocation) throws Throwable {
		if (position == Position.Kind.METHOD) {
			ChangedKeyCheck.reached(invocation);
			MethodStart.reached(invocation);
		}
		return invocation.proceed();
	}

	/** Continue at the transaction's position. */
	private @Nullable Object begin(Rest rest) throws Throwable {
		if (this.advice != null && !this.advice.postponed().isEmpty()) {
			this.beans.returnIdleConnections();
			this.advice.postponed().forEach(Runnable::run);
		}
		if (!this.inner.isEmpty()) {
			return run(rest);
		}
		if (this.unadmitted) {
			this.beans.once().admit(this.method, this.outer.get(0));
		}
		return this.method.isOnce() ? runOnce(this.outer.get(0), Objects.requireNonNull(this.lease), rest)
				: rest.proceed();
	}

	/**
	 * Acquire the locks of a position, all or none, and continue under them.
	 * @param rest {@code null} at the lock's position
	 */
	@SuppressWarnings({ "NullAway", "unchecked" }) // the result may be null or a stage
	@Nullable Object run(@Nullable Rest rest) throws Throwable {
		List<PlannedLock> locks = (rest != null) ? this.inner : this.outer;
		if (locks.isEmpty()) {
			return this.invocation.proceed();
		}
		Section section = new Section(locks, rest, rest != null || this.path.transaction() == null);
		if (!admit(locks.get(0), section)) {
			return this.method.skipped();
		}
		MethodCallback<?, Throwable> work = RetryInterceptor.attempt(this.method, section.requests, section);
		Object result;
		try {
			section.acquiring();
			result = (this.method.completion() == LockedMethod.Completion.FUTURE)
					? this.beans.operations()
						.executeAllAsync(section.requests, (MethodCallback<CompletionStage<Object>, Throwable>) work)
					: this.beans.operations().executeAll(section.requests, work);
		}
		catch (LockOutcomeUnknownException ex) {
			if (this.found == null) {
				throw ex;
			}
			// This call has done nothing
			result = this.method.skipped();
		}
		catch (LockNotAcquiredException ex) {
			// The method itself may throw it, for another lock
			if (section.begun || !PlannedLock.skips(locks, ex) || Thread.currentThread().isInterrupted()) {
				throw ex;
			}
			return this.method.skipped();
		}
		finally {
			section.acquired();
		}
		if (section.refusal != null) {
			throw section.refusal;
		}
		return result;
	}

	private boolean admit(PlannedLock lock, Section section) {
		try {
			return this.beans.once().admit(this.method, lock);
		}
		catch (LockUnavailableException ex) {
			if (section.last) {
				throw ex;
			}
			// There may be no database before the advice has chosen one
			this.unadmitted = true;
			return true;
		}
	}

	/** Run the method, unless its work has been done in the current period. */
	private @Nullable Object runOnce(PlannedLock lock, LockLease held, Rest rest) throws Throwable {
		this.found = null;
		Object result = this.beans.once().execute(this.method, lock, held, new Work(rest), (run) -> {
			this.found = run;
			return this.method.skipped();
		});
		LockRun run = this.found;
		if (run != null && lock.onBusy() == OnBusy.THROW && !EventListeners.acknowledgesByReturning(this.method)) {
			WorkAlreadyDoneException refusal = new WorkAlreadyDoneException(run);
			this.done = refusal;
			throw refusal;
		}
		return result;
	}

	/** The advice that follows a position, and the method. */
	@FunctionalInterface
	interface Rest {

		@Nullable Object proceed() throws Throwable;

	}

	/** Calls the locked method. A lambda inside it would add a frame to stack traces. */
	private abstract class Callback implements MethodCallback<@Nullable Object, Throwable> {

		@Override
		public boolean hasSeparateWaitTimes() {
			return true;
		}

		@Override
		public Method method() {
			return LockedCall.this.method.method();
		}

		@Override
		public Class<?> type() {
			return LockedCall.this.method.type();
		}

	}

	/** The work that is done once. */
	private final class Work extends Callback implements DeniableWork {

		private final Rest rest;

		Work(Rest rest) {
			this.rest = rest;
		}

		@Override
		@SuppressWarnings("NullAway") // a callback may return null
		public @Nullable Object doWithLock(LockLease held) throws Throwable {
			return this.rest.proceed();
		}

		@Override
		public boolean hasStarted() {
			return LockedCall.this.start.hasStarted();
		}

	}

	/** What runs under the locks of one position. */
	private final class Section extends Callback {

		private final List<PlannedLock> locks;

		private final List<LockRequest> requests;

		/** {@code null} at the lock's position. */
		private final @Nullable Rest rest;

		/** Whether no transaction's position follows. */
		private final boolean last;

		private volatile boolean begun;

		private volatile @Nullable WorkAlreadyDoneException refusal;

		Section(List<PlannedLock> locks, @Nullable Rest rest, boolean last) {
			this.locks = locks;
			this.requests = PlannedLock.requests(locks);
			this.rest = rest;
			this.last = last;
		}

		void acquiring() {
			if (!this.last && LockedCall.this.advice != null) {
				LockedCall.this.advice.begin();
			}
		}

		void acquired() {
			if (!this.last && LockedCall.this.advice != null) {
				LockedCall.this.advice.end();
			}
		}

		@Override
		@SuppressWarnings("NullAway") // a callback may return null
		public @Nullable Object doWithLock(LockLease held) throws Throwable {
			this.begun = true;
			acquired();
			LockedCall.this.lease = held;
			Runnable end = LockedCall.this.start.watch(this.requests);
			boolean ended = true;
			try {
				Object result = (this.last && LockedCall.this.method.isOnce())
						? runOnce(this.locks.get(0), held,
								(this.rest != null) ? this.rest : LockedCall.this.invocation::proceed)
						: (this.rest != null) ? this.rest.proceed() : LockedCall.this.invocation.proceed();
				if (LockedCall.this.method.completion() != LockedMethod.Completion.FUTURE) {
					return result;
				}
				CompletionStage<@Nullable Object> stage = Stages.of(result);
				// Advice may call the method later
				ended = LockedCall.this.start.hasStarted();
				return ended ? stage : stage.whenComplete((value, failure) -> end.run());
			}
			catch (WorkAlreadyDoneException ex) {
				if (!ex.equals(LockedCall.this.done)) {
					throw ex;
				}
				// Thrown under the lock, it would roll back a transaction that has the
				// lock
				this.refusal = ex;
				return LockedCall.this.method.skipped();
			}
			finally {
				if (ended && LockedCall.this.found == null) {
					end.run();
				}
			}
		}

	}

}
