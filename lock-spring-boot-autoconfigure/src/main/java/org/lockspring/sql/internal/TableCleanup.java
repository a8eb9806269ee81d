package org.lockspring.sql.internal;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.internal.RowFilter.RowKey;

import org.springframework.core.NestedExceptionUtils;

/**
 * Deletes the old rows of one table. Applications that share a table have different
 * retentions, so a process cleans only the namespaces that it has used itself.
 */
public final class TableCleanup {

	private static final Log logger = LogFactory.getLog(TableCleanup.class);

	/** Senders choose their names, so there could be any number. */
	private static final int MAX_NAMESPACES = 1000;

	/** These rows have no namespace, and are deleted with the row of their lock. */
	private static final String INNER = namespace(InnerCommits.of(""));

	/** A single failure may be a restart of the database. */
	private static final int FAILURES_TO_WARN = 2;

	/** How many times as long as it has searched a pass leaves the database to others. */
	private static final int PAUSE_FACTOR = 5;

	/** On a slow disk, longer pauses would keep a pass from ending. */
	private static final long MAX_PAUSE = Duration.ofMillis(200).toNanos();

	private final RowFilter old;

	private final String insert;

	private final LockTables tables;

	private final Map<String, CleanupTurn> namespaces = new ConcurrentHashMap<>();

	private final AtomicInteger failures = new AtomicInteger();

	/**
	 * Create an instance.
	 * @param insert the columns and values of a row that is called {@code :name}, and is
	 * old at once; empty if processes do not {@linkplain CleanupTurn take turns}
	 */
	public TableCleanup(RowFilter old, String insert, LockTables tables) {
		this.old = old;
		this.insert = insert;
		this.tables = tables;
	}

	public static TableCleanup ofFence(LockTables tables) {
		return new TableCleanup(RowFilter.OLD_CLAIMS,
				"(resource, token, owner, namespace, updated_at) VALUES (:name, 1, '-', 'none', {time_ago})", tables);
	}

	private static String namespace(String name) {
		return name.substring(0, name.indexOf(':') + 1);
	}

	/** Note that this process uses a row, by the value of its first key column. */
	public void use(String name) {
		String namespace = namespace(name);
		if (!this.namespaces.containsKey(namespace) && !namespace.equals(INNER)
				&& this.namespaces.size() < MAX_NAMESPACES) {
			this.namespaces.putIfAbsent(namespace, new CleanupTurn(this.old, this.insert, namespace));
		}
	}

	/**
	 * Run a pass, and log its failure. An interrupt or a {@link CancellationException}
	 * ends it silently.
	 */
	public void run(Supplier<CleanupTarget> target) {
		try {
			if (!this.namespaces.isEmpty()) {
				delete(target.get());
				this.failures.set(0);
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Old rows of the lock tables cannot be deleted yet", ex);
			if (!(ex instanceof CancellationException) && !Thread.currentThread().isInterrupted()
					&& this.failures.incrementAndGet() == FAILURES_TO_WARN) {
				logger.warn(("The hourly cleanup of the table %s keeps failing, so the table grows: %s. Grant SELECT, "
						+ "INSERT, UPDATE and DELETE on it to the database's user, and check that a thread without a "
						+ "tenant can reach it. Otherwise, delete its old rows yourself")
					.formatted(this.tables.rename(this.old.table()),
							NestedExceptionUtils.getMostSpecificCause(ex).getMessage()));
			}
		}
	}

	/** Run a pass, and throw its failure. */
	public void delete(CleanupTarget target) {
		RowDeletion deletion = new RowDeletion(this.old, target);
		this.namespaces.forEach((namespace, turn) -> {
			if (turn.begin(target)) {
				walk(namespace, turn, target, deletion);
			}
		});
		deletion.finish();
	}

	private void walk(String namespace, CleanupTurn turn, CleanupTarget target, RowDeletion deletion) {
		KeyWindows windows = new KeyWindows(this.old, namespace, target.parameters(), target.session()::query);
		while (windows.hasNext()) {
			if (Thread.currentThread().isInterrupted()) {
				throw new CancellationException();
			}
			long start = System.nanoTime();
			List<RowKey> found = windows.next();
			if (windows.hasNext()) {
				LockSupport.parkNanos(Math.min(MAX_PAUSE, PAUSE_FACTOR * (System.nanoTime() - start)));
				turn.keep(target, windows.passedOver());
			}
			// Names without a namespace lie between all others
			found.stream().filter((key) -> namespace(key.name()).equals(namespace)).forEach(deletion::add);
		}
	}

}
