package org.lockspring.internal;

import java.util.concurrent.Executor;

/**
 * The threads for the renewals of one template, unless the application provides some.
 * This is not a bean, because Spring could then run {@code @Async} methods on it.
 */
public final class RenewalThreads implements Executor, AutoCloseable {

	private static final String NAME = "lock-renewal";

	private static final int PER_STORE = 8;

	private final LibraryThreads first;

	private final LibraryThreads second;

	private RenewalThreads(LibraryThreads first, LibraryThreads second) {
		this.first = first;
		this.second = second;
	}

	/** Create a few threads for each of the two stores that a template can have. */
	public static RenewalThreads bounded() {
		return new RenewalThreads(LibraryThreads.atMost(PER_STORE, NAME), LibraryThreads.atMost(PER_STORE, NAME));
	}

	/** Create a thread for each renewal that is under way. */
	public static RenewalThreads unbounded() {
		return new RenewalThreads(LibraryThreads.unbounded(NAME), LibraryThreads.unbounded(NAME));
	}

	@Override
	public void execute(Runnable renewal) {
		this.first.execute(renewal);
	}

	/** Return other threads, which an unresponsive first store cannot occupy. */
	public Executor ofSecondStore() {
		return this.second;
	}

	@Override
	public void close() {
		this.first.close();
		this.second.close();
	}

}
