package org.lockspring.once.internal;

import org.jspecify.annotations.Nullable;

/** The method whose commit on this thread will record its work as done. */
public final class CurrentOnce {

	private static final ThreadLocal<Object> method = new ThreadLocal<>();

	private CurrentOnce() {
	}

	/** Return what names the method in messages, or {@code null} outside such a call. */
	public static @Nullable Object method() {
		return method.get();
	}

	public static void set(@Nullable Object running) {
		if (running != null) {
			method.set(running);
		}
		else {
			method.remove();
		}
	}

}
