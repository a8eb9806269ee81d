package org.lockspring.internal;

import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * What the handler of a web request has committed on its thread. Some clients repeat a
 * request after status 503, and with it these commits.
 */
public final class RequestCommits {

	private static final ThreadLocal<@Nullable RequestCommits> bound = new ThreadLocal<>();

	private boolean committed;

	/** Whether a connection was taken outside a transaction, for statements unknown. */
	private boolean borrowed;

	private boolean borrowedBeforeBegin;

	private RequestCommits() {
	}

	/** Begin to follow the calling thread. */
	public static void bind() {
		bound.set(new RequestCommits());
	}

	public static void unbind() {
		bound.remove();
	}

	/** Return what the thread's request has committed; {@code null} if it has none. */
	public static @Nullable Finding find() {
		RequestCommits request = bound.get();
		if (request == null) {
			return null;
		}
		return request.committed ? Finding.SOMETHING : request.borrowed ? Finding.UNKNOWN : Finding.NOTHING;
	}

	/** Note that a transaction that can write has committed, or may have. */
	public static void committed() {
		RequestCommits request = bound.get();
		if (request != null) {
			request.committed = true;
		}
	}

	/** Note that the thread takes a connection. */
	public static void borrowed() {
		RequestCommits request = bound.get();
		if (request != null) {
			request.borrowed = true;
		}
	}

	/** Note that a transaction begins, and may take its connection. */
	public static void beginning() {
		RequestCommits request = bound.get();
		if (request != null) {
			request.borrowedBeforeBegin = request.borrowed;
		}
	}

	/** Leave out the connection of the new transaction, whose end will be seen. */
	public static void begun() {
		RequestCommits request = bound.get();
		if (request != null) {
			request.borrowed = request.borrowedBeforeBegin;
		}
	}

	/** Run the library's own statements, whose connections do not count. */
	public static <T extends @Nullable Object> T ignoring(Supplier<T> statements) {
		RequestCommits request = bound.get();
		if (request == null || request.borrowed) {
			return statements.get();
		}
		try {
			return statements.get();
		}
		finally {
			request.borrowed = false;
		}
	}

	/** What a request has committed. */
	public enum Finding {

		NOTHING, UNKNOWN, SOMETHING

	}

}
