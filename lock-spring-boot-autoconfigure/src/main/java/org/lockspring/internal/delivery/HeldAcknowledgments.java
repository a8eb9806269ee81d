package org.lockspring.internal.delivery;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ReflectionUtils;

/**
 * Holds back the acknowledgments that a {@code once} method sends by hand. They precede
 * the commit of its transaction, so a crash or a lost lock would lose their messages.
 */
public final class HeldAcknowledgments {

	private static final Set<String> METHODS = Set.of("acknowledge", "basicAck");

	private final List<Class<?>> types;

	private final Thread thread = Thread.currentThread();

	private final List<Runnable> held = new ArrayList<>(0);

	private boolean holding;

	HeldAcknowledgments(List<Class<?>> types) {
		this.types = types;
	}

	/**
	 * Replace the arguments that can acknowledge a message.
	 * @return {@code false} if messages are acknowledged by hand, but by no argument
	 */
	public boolean intercept(Method method, @Nullable Object[] arguments) {
		boolean found = this.types.isEmpty();
		for (int i = 0; i < arguments.length; i++) {
			Object target = arguments[i];
			for (Class<?> type : this.types) {
				if (target != null && type.isInstance(target) && method.getParameterTypes()[i].isAssignableFrom(type)) {
					arguments[i] = StandIn.of(target, type, (called, values, call) -> {
						if (METHODS.contains(called) && Thread.currentThread().equals(this.thread) && this.holding) {
							this.held.add(() -> acknowledge(call));
							return null;
						}
						return call.proceed();
					});
					found = true;
					break;
				}
			}
		}
		return found;
	}

	private static void acknowledge(StandIn.Call call) {
		try {
			call.proceed();
		}
		catch (Throwable ex) {
			ReflectionUtils.rethrowRuntimeException(ex);
		}
	}

	/** Begin an attempt. Those of an earlier one were rolled back with it. */
	void hold() {
		this.held.clear();
		this.holding = true;
	}

	/** Send the acknowledgments, and let later ones pass. */
	public void release() {
		this.holding = false;
		List<Runnable> due = List.copyOf(this.held);
		this.held.clear();
		due.forEach(Runnable::run);
	}

}
