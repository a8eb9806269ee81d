package org.lockspring.internal;

import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/** Marks the queries that the library sends through a session of the application. */
public final class OwnReads {

	private static final ThreadLocal<@Nullable Boolean> running = new ThreadLocal<>();

	private OwnReads() {
	}

	public static <T> T run(Supplier<T> queries) {
		Boolean outer = running.get();
		running.set(true);
		try {
			return queries.get();
		}
		finally {
			running.set(outer);
		}
	}

	public static boolean areRunning() {
		return running.get() != null;
	}

}
