package org.lockspring.messaging.internal;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;
import org.lockspring.annotation.internal.call.CallSource;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.annotation.internal.method.RemainingInvocation;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/** Ties one call of a {@code once} method to the message that its thread handles. */
final class DeliveredOnce implements CallSource.Once {

	private final LockedMethod method;

	private final Reporter reporter;

	private final Delivery.OnceCall call;

	private final ManualSettlements settlements;

	private ManualSettlements.@Nullable Attempt attempt;

	private boolean forgotten;

	private @Nullable LockRun found;

	private DeliveredOnce(LockedMethod method, String key, Delivery delivery, Reporter reporter) {
		this.method = method;
		this.reporter = reporter;
		this.call = delivery.beginOnce(method.method(), key, EventListeners.isGuarded(method));
		this.settlements = delivery.settlements();
	}

	/**
	 * Begin a call, and replace its arguments that can settle the message.
	 * @return {@code null} outside a guarded listener
	 */
	static @Nullable DeliveredOnce begin(LockedMethod method, String key, @Nullable Object[] arguments,
			Reporter reporter) {
		Delivery delivery = Delivery.current();
		if (delivery == null) {
			EventListeners.checkUnguardedAcknowledgment(method, reporter);
			return null;
		}
		if (method.isRepeatedOnce() && !delivery.settlements().intercept(method.method(), arguments)) {
			EventListeners.checkHiddenAcknowledgment(method, reporter);
		}
		return new DeliveredOnce(method, key, delivery, reporter);
	}

	@Override
	public @Nullable Object run(RemainingInvocation rest) throws Throwable {
		this.call.starting();
		ManualSettlements.Attempt running = this.settlements.begin();
		this.attempt = null;
		this.forgotten = false;
		Object result;
		try {
			result = rest.proceed();
		}
		catch (Throwable ex) {
			running.fail(ex);
			throw ex;
		}
		running.end();
		this.attempt = running;
		if (running.hasDeclined() && !this.call.declined(running.hasReturnedAll())) {
			forget();
		}
		return result;
	}

	/** Keep the next delivery from counting as a duplicate. */
	private void forget() {
		this.forgotten = true;
		this.reporter.warn(Risk.COMMIT_BEFORE_REFUSAL, this.method.toString(),
				"it has rejected a message and returned normally. Its writes commit, but its work does not count as "
						+ "done, so another delivery repeats them",
				"To roll them back, throw an exception");
	}

	@Override
	public boolean isForgotten() {
		return this.forgotten;
	}

	@Override
	public void returned(@Nullable Object result, List<Instant> starts) {
		this.call.returned(new Run(result, starts));
		if (this.attempt != null) {
			this.attempt.release();
		}
	}

	@Override
	public void found(LockRun run) {
		this.found = run;
	}

	@Override
	public @Nullable Object endAsDuplicate(Supplier<@Nullable Object> ordinary) {
		Run earlier = this.call.foundDone(Objects.requireNonNull(this.found));
		return (earlier != null) ? earlier.result() : ordinary.get();
	}

}
