package org.lockspring.jdbc.internal;

import java.util.function.Supplier;

import javax.sql.DataSource;

/** A connection pool that the library has derived from one of the application. */
public interface OwnPool extends DataSource, AutoCloseable {

	/**
	 * Run a request, which takes a connection from this pool and returns it. If the
	 * database refuses a statement, the request may run a second time.
	 */
	<T> T serve(Supplier<T> request);

	/** Return whether the application is stopped, so that periodic work must pause. */
	boolean isStopped();

	@Override
	void close();

}
