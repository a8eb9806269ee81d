package org.lockspring.annotation;

import java.util.function.Consumer;

import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.CallPath.Step;

import org.springframework.cache.interceptor.CacheInterceptor;

/**
 * One call on its way back through the advice between its lock and its method. That
 * advice must agree with the library's transaction about what has happened.
 */
final class AdvicePassage {

	private final LockBeans beans;

	private final LockedMethod method;

	private final CallPath path;

	/** Keeps a retry from repeating the work; {@code null} without {@code once}. */
	private final @Nullable Runnable closeRuns;

	/** Whether the method has returned to the advice. */
	private volatile boolean returned;

	/** Why the latest attempt has not run the method. */
	private volatile @Nullable Refusal refusal;

	/** Repairs a cache that has seen the result before the commit. */
	private volatile @Nullable Consumer<Boolean> cached;

	AdvicePassage(LockBeans beans, LockedMethod method, CallPath path, @Nullable Runnable closeRuns) {
		this.beans = beans;
		this.method = method;
		this.path = path;
		this.closeRuns = closeRuns;
	}

	/** Continue at a position, and return to the advice in front of it. */
	@Nullable Object pass(Position here, MethodInvocation invocation, Rest rest) throws Throwable {
		Step outside = CallPath.before(here, this.path.outside());
		if (outside != null) {
			Object result = proceed(rest);
			this.returned = true;
			Refusal last = this.refusal;
			return (last != null) ? last.tell(outside.role(), this.method) : result;
		}
		Object result = rest.proceed();
		Step inside = CallPath.before(here, this.path.inside());
		if (inside != null && inside.advisor().getAdvice() instanceof CacheInterceptor cache) {
			this.cached = (committed) -> this.beans.repair(cache).apply(invocation, result, committed);
		}
		return result;
	}

	/** Continue, and discard whatever the advice makes of a {@link Refusal}. */
	@Nullable Object proceed(Rest rest) throws Throwable {
		this.refusal = null;
		try {
			return rest.proceed();
		}
		catch (Throwable ex) {
			if (this.returned && this.closeRuns != null) {
				// A retry must not repeat work that has succeeded
				this.closeRuns.run();
			}
			if (this.refusal == null) {
				throw ex;
			}
			return null;
		}
	}

	/** Do not commit a result that advice outside of the transaction will deny. */
	@Nullable Object authorize(@Nullable Object result, MethodInvocation invocation) throws Throwable {
		for (Step step : this.path.outside()) {
			if (step.role() == AdviceRole.POST_AUTHORIZATION && this.beans.beginsTransaction(this.method)) {
				PostAuthorization.anticipate(step.advisor(), invocation, result);
			}
		}
		return result;
	}

	/** Note the end of the library's transaction. Only the first call has an effect. */
	void ended(boolean committed) {
		Consumer<Boolean> repair = this.cached;
		if (repair != null) {
			this.cached = null;
			repair.accept(committed);
		}
	}

	void refuse(Refusal reason) {
		this.refusal = reason;
	}

	@Nullable Refusal refusal() {
		return this.refusal;
	}

	/** A retry has the last word on a busy lock, as it has outside of the lock. */
	boolean isRetried() {
		return this.path.outside().stream().anyMatch((step) -> step.role() == AdviceRole.RETRY);
	}

	/** The advice that follows a position, and the method. */
	@FunctionalInterface
	interface Rest {

		@Nullable Object proceed() throws Throwable;

	}

}
