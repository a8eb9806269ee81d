package org.lockspring.internal.jdbc;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;

/** The database of the runs, as a call sees it before its advice has started. */
public interface RunDatabase {

	/**
	 * Return {@code true} unless the transactions of a method are known to connect to one
	 * database. Does not connect.
	 */
	boolean mayRoute(Method method, Class<?> type);

	/** Return {@code true} unless only one schema is known to have a table of runs. */
	boolean mayHaveSeveralTables();

	/**
	 * Return whether a query neither waits for a run, nor affects the caller's
	 * transaction.
	 */
	boolean canRead();

	/** Return whether the thread has a transaction. */
	boolean isInTransaction();

	/** Return the committed record of a run, if there is one. Locks nothing. */
	@Nullable LockRun find(String name, String period);

	/** Something that may know the database of its runs. */
	interface Source {

		/** Return the database; {@code null} if nothing is known about it. */
		@Nullable RunDatabase runDatabase();

	}

	/** Finds duplicates without a transaction. */
	interface Lookup<J> extends Source {

		/**
		 * Return the run that makes a call a duplicate in the thread's database;
		 * {@code null} if none is visible, which proves nothing.
		 */
		@Nullable LockRun findDone(String key, J job);

	}

}
