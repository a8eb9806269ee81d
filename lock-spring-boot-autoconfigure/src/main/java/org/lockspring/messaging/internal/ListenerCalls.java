package org.lockspring.messaging.internal;

import java.time.Duration;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.call.CallSource;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.core.internal.hook.DefaultWait;
import org.lockspring.internal.report.Reporter;

/**
 * Connects the calls of locked methods with the messages that have caused them.
 *
 * @param underRequest tells whether the calling thread handles an HTTP request
 */
public record ListenerCalls(Reporter reporter, BooleanSupplier underRequest) implements CallSource {

	@Override
	public void busy(LockedMethod method) {
		EventListeners.checkBusy(method, this.reporter);
	}

	@Override
	public @Nullable Duration waitInsteadOfSkip(LockedMethod method) {
		if (method.isScheduled()) {
			return null;
		}
		Delivery delivery = Delivery.current();
		if (delivery != null) {
			return delivery.remainingWait();
		}
		return (this.underRequest.getAsBoolean() || EventListeners.answersSender(method)) ? DefaultWait.BRIEF : null;
	}

	@Override
	public boolean expectsReturn(LockedMethod method) {
		return EventListeners.acknowledgesByReturning(method);
	}

	@Override
	public @Nullable Once beginOnce(LockedMethod method, String key, @Nullable Object[] arguments) {
		return DeliveredOnce.begin(method, key, arguments, this.reporter);
	}

}
