package org.lockspring.messaging.internal;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ReflectionUtils;

/**
 * Follows how the {@code once} methods of a delivery settle its messages by hand. It
 * holds back their acknowledgments, which precede the commit, so that a crash or a lost
 * lock would lose the messages.
 */
public final class ManualSettlements {

	private final List<Class<?>> types;

	private final Thread thread = Thread.currentThread();

	private volatile @Nullable Attempt innermost;

	ManualSettlements(List<Class<?>> types) {
		this.types = types;
	}

	/**
	 * Replace the arguments that can settle a message.
	 * @return {@code false} if messages are settled by hand, but by no argument
	 */
	public boolean intercept(Method method, @Nullable Object[] arguments) {
		boolean found = this.types.isEmpty();
		for (int i = 0; i < arguments.length; i++) {
			Object target = arguments[i];
			for (Class<?> type : this.types) {
				if (target != null && type.isInstance(target) && method.getParameterTypes()[i].isAssignableFrom(type)) {
					arguments[i] = StandIn.of(target, type, (called, values, call) -> {
						Settlement settlement = Settlement.of(called, values);
						return (settlement != null) ? settle(settlement, call) : call.proceed();
					});
					found = true;
					break;
				}
			}
		}
		return found;
	}

	/** Make a call now, or after the commit of the methods that are running. */
	public @Nullable Object settle(Settlement settlement, StandIn.Call call) throws Throwable {
		Attempt running = this.innermost;
		// A rejection can cover earlier messages, so it keeps its place
		boolean waits = settlement.acknowledges();
		for (Attempt attempt = running; attempt != null; attempt = attempt.outer) {
			attempt.seen.add(settlement);
			waits |= attempt.seen.contains(Settlement.ACKNOWLEDGED);
		}
		if (running == null || !waits || !Thread.currentThread().equals(this.thread)) {
			return call.proceed();
		}
		running.held.add(() -> settle(settlement, call));
		return null;
	}

	/** Note that a method starts, in the transaction of its completion record. */
	public Attempt begin() {
		Attempt attempt = new Attempt();
		this.innermost = attempt;
		return attempt;
	}

	/** One attempt of a method. What it holds is dropped if its commit fails. */
	public final class Attempt {

		private final @Nullable Attempt outer = ManualSettlements.this.innermost;

		private final Set<Settlement> seen = ConcurrentHashMap.newKeySet();

		private final List<StandIn.Call> held = new ArrayList<>(0);

		private Attempt() {
		}

		/** Note that the method has returned. */
		public void end() {
			ManualSettlements.this.innermost = this.outer;
		}

		/** Note that it has thrown an exception. */
		public void fail(Throwable failure) {
			end();
			// The listener may give up on a failed message, but not on a waiting one
			if (!LockOutcome.of(failure, Throwable.class).waits()) {
				release();
			}
		}

		/** Return whether it has said that a message is not done. */
		public boolean hasDeclined() {
			return this.seen.stream().anyMatch((settlement) -> settlement != Settlement.ACKNOWLEDGED);
		}

		/** Return whether all that it has settled is certain to be delivered again. */
		public boolean hasReturnedAll() {
			return this.seen.equals(Set.of(Settlement.RETURNED));
		}

		/** Make the calls that it holds. */
		public void release() {
			List<StandIn.Call> due = List.copyOf(this.held);
			this.held.clear();
			try {
				for (StandIn.Call call : due) {
					call.proceed();
				}
			}
			catch (Throwable ex) {
				ReflectionUtils.rethrowRuntimeException(ex);
			}
		}

	}

}
