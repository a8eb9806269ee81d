package org.lockspring.internal.listener;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.aop.call.CallSource;
import org.lockspring.internal.aop.method.LockedMethod;
import org.lockspring.internal.base.report.Reporter;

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
