package org.lockspring.messaging.internal;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.call.CallSource;
import org.lockspring.annotation.internal.method.LockedMethod;
import org.lockspring.internal.report.Reporter;

/** Connects the calls of locked methods with the messages that have caused them. */
public record ListenerCalls(Reporter reporter) implements CallSource {

	@Override
	public void busy(LockedMethod method, boolean skipped) {
		EventListeners.checkBusy(method, skipped, this.reporter);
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
