package org.lockspring.annotation.internal.call;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;
import org.lockspring.annotation.internal.method.LockedMethod;

/** Tells the task of a scheduler whether its call has started the locked method. */
public final class ScheduledCall implements AutoCloseable {

	private static final ThreadLocal<@Nullable ScheduledCall> current = new ThreadLocal<>();

	private final Method method;

	private boolean arrived;

	private boolean started;

	private ScheduledCall(Method method) {
		this.method = method;
	}

	/** Follow the calls of a method on this thread, until the result is closed. */
	public static ScheduledCall follow(LockedMethod method) {
		ScheduledCall call = new ScheduledCall(method.method());
		current.set(call);
		return call;
	}

	/** Note the end of an attempt, which advice may repeat. */
	static void ended(LockedMethod method, boolean started) {
		ScheduledCall call = current.get();
		if (call != null && call.method.equals(method.method())) {
			call.arrived = true;
			call.started |= started;
		}
	}

	/**
	 * Return whether the method has started, or may still start on another thread.
	 * @param failed whether the call has thrown an exception
	 */
	public boolean mayHaveStarted(boolean failed) {
		return this.started || !(this.arrived || failed);
	}

	@Override
	public void close() {
		current.remove();
	}

}
