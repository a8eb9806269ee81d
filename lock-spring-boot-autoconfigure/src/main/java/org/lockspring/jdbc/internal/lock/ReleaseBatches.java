package org.lockspring.jdbc.internal.lock;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.jdbc.internal.lock.EntryRow.Written;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.NonTransientDataAccessException;

/**
 * Sends the releases that wait for a connection together, as in a group commit. The first
 * caller gets the connection, and sends those that have joined it meanwhile. Each caller
 * still waits until its own lock is free.
 */
final class ReleaseBatches {

	/** Each size is another prepared statement. */
	private static final int MAX_SIZE = 16;

	private final Predicate<Supplier<List<Written>>> send;

	/** The batch that still waits for its connection. */
	private @Nullable Batch open;

	/** Whether the database accepts the statement for several entries. */
	private volatile boolean accepted = true;

	/**
	 * Create an instance.
	 * @param send gets a connection, then asks for the entries, and releases all of them;
	 * or none if it returns {@code false}
	 */
	ReleaseBatches(Predicate<Supplier<List<Written>>> send) {
		this.send = send;
	}

	/**
	 * Release an entry.
	 * @return {@code false} if nothing has changed, and the caller must release it alone
	 * @throws DataAccessException if the database has not answered
	 */
	boolean release(Written entry) {
		if (!this.accepted) {
			return false;
		}
		Batch own = new Batch();
		Batch batch = join(entry, own);
		if (batch.equals(own)) {
			try {
				batch.released.complete(send(batch));
			}
			catch (RuntimeException | Error ex) {
				batch.released.completeExceptionally(ex);
			}
		}
		try {
			return batch.released.join();
		}
		catch (CompletionException ex) {
			throw (ex.getCause() instanceof RuntimeException failure) ? failure : ex;
		}
	}

	/** As {@link #release}, for the entries of one caller, which no other joins. */
	boolean releaseAll(List<Written> entries) {
		Batch batch = new Batch();
		batch.entries.addAll(entries);
		return this.accepted && send(batch);
	}

	private synchronized Batch join(Written entry, Batch own) {
		Batch batch = (this.open != null && this.open.entries.size() < MAX_SIZE) ? this.open : own;
		batch.entries.add(entry);
		this.open = batch;
		return batch;
	}

	private boolean send(Batch batch) {
		try {
			return this.send.test(() -> close(batch));
		}
		catch (DataAccessResourceFailureException ex) {
			throw ex;
		}
		catch (ConcurrencyFailureException | NonTransientDataAccessException ex) {
			// A filter or a proxy may understand only the statement for one entry
			if (ex instanceof UnusableTableException unusable && !unusable.isMissing() && close(batch).size() > 1) {
				this.accepted = false;
			}
			return false;
		}
		finally {
			close(batch);
		}
	}

	private synchronized List<Written> close(Batch batch) {
		if (batch.equals(this.open)) {
			this.open = null;
		}
		return batch.entries;
	}

	private static final class Batch {

		final List<Written> entries = new ArrayList<>();

		final CompletableFuture<Boolean> released = new CompletableFuture<>();

	}

}
