package org.lockspring.jdbc.internal.lock;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockAttempt;
import org.lockspring.internal.LibraryThreads;
import org.lockspring.internal.Timeouts;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.Location;
import org.lockspring.jdbc.internal.Routing;

import org.springframework.dao.DataAccessException;

/**
 * Finds the entries behind a data source that the library does not know. It may choose
 * the database or the schema by the calling thread, and renewals run on other threads.
 * <p>
 * Before a holder runs, a thread without any context therefore looks for its entry:
 * through the data source or the pool behind it, with or without the name of the schema.
 * Renewals and releases take the path that has worked.
 */
final class EntryPaths {

	private static final Log logger = LogFactory.getLog(EntryPaths.class);

	/** How long a finding counts, because an application can replace its pools. */
	private static final long VALIDITY = Duration.ofMinutes(1).toNanos();

	/** Quotes cannot protect other characters from the library's own placeholders. */
	private static final Pattern QUOTABLE = Pattern.compile("[\\p{L}\\p{N}_$. -]+");

	private final DataSource dataSource;

	private final EntryPath direct;

	private final Duration timeout;

	private final Map<LockAttempt, Location> locations = Collections.synchronizedMap(new WeakHashMap<>());

	private final Map<Location, Finding> findings = new ConcurrentHashMap<>();

	/** Its thread inherits no thread locals, and ends when it is idle. */
	private final LibraryThreads withoutContext = LibraryThreads.atMost(1, "lock-jdbc-path");

	EntryPaths(DataSource dataSource, EntryPath direct, Duration timeout) {
		this.dataSource = dataSource;
		this.direct = direct;
		this.timeout = timeout;

	}

	/** Note where an attempt is about to write. */
	void locate(LockAttempt attempt, JdbcSession session) {
		this.locations.put(attempt, session.location());
	}

	@Nullable Location location(LockAttempt attempt) {
		return this.locations.get(attempt);
	}

	/**
	 * Return the path on which other threads reach an entry; {@code null} if none is
	 * known.
	 */
	@Nullable EntryPath of(LockAttempt attempt) {
		Location location = location(attempt);
		Finding finding = (location != null) ? this.findings.get(location) : null;
		return (finding != null) ? finding.path() : null;
	}

	LibraryThreads withoutContext() {
		return this.withoutContext;
	}

	/**
	 * Return whether other threads reach the entry that the calling thread has written.
	 * @param exists looks for the entry
	 */
	boolean isReachable(LockAttempt attempt, Predicate<EntryPath> exists) {
		Location location = Objects.requireNonNull(location(attempt));
		return isDue(location) ? !isUnreachable(attempt, location, exists) : of(attempt) != null;
	}

	/** Describe an entry that is not {@linkplain #isReachable reachable}. */
	Report unreachable(LockAttempt attempt) {
		return new Report(Risk.UNREACHABLE_ENTRY, true, "The DataSource " + this.dataSource.getClass().getName(),
				"other threads cannot reach the entries that the backend 'jdbc' writes through it, so a lock is lost "
						+ "at its first renewal, and another instance gets in",
				("This has happened in %s. Give the locks a DataSource bean that does not depend on the thread, marked "
						+ "with @LockDataSource, and put the tenant into the keys. Stop all instances for that change")
					.formatted(location(attempt)))
			.named("renewals");
	}

	private boolean isDue(Location location) {
		Finding finding = this.findings.get(location);
		return finding == null || System.nanoTime() - finding.time() > VALIDITY;
	}

	private boolean isUnreachable(LockAttempt attempt, Location location, Predicate<EntryPath> exists) {
		EntryPath known = of(attempt);
		List<EntryPath> paths = Stream.concat(Stream.ofNullable(known), candidates(location)).distinct().toList();
		// Only the first search may use up the lease
		long patience = Math.min(this.timeout.toNanos(),
				(known != null) ? attempt.ttl().toNanos() / 3 : Long.MAX_VALUE);
		BooleanSupplier found = () -> Timeouts.join(CompletableFuture.supplyAsync(
				() -> isDue(location) ? search(location, paths, exists) : of(attempt) != null, this.withoutContext),
				Duration.ofNanos(patience));
		try {
			// An outage or an expired entry would affect this thread too
			for (int searches = 0; searches < 2; searches++) {
				if (found.getAsBoolean() || !exists.test(this.direct)) {
					return false;
				}
			}
		}
		catch (CompletionException | DataAccessException ex) {
			logger.debug(
					"The next acquisition checks again whether other threads can reach the lock entries in " + location,
					ex);
			return false;
		}
		// Other holders may still need the earlier path
		this.findings.merge(location, new Finding(null, System.nanoTime()),
				(earlier, none) -> (earlier.path() != null) ? earlier : none);
		return true;
	}

	private boolean search(Location location, List<EntryPath> paths, Predicate<EntryPath> exists) {
		for (EntryPath path : paths) {
			try {
				if (exists.test(path)) {
					this.findings.put(location, new Finding(path, System.nanoTime()));
					return true;
				}
			}
			catch (RuntimeException ex) {
				logger.trace("Another thread has failed to reach the lock entries in " + location, ex);
			}
		}
		return false;
	}

	/** The schema comes first, because a pooled connection may only happen to have it. */
	private Stream<EntryPath> candidates(Location location) {
		AutoCommitDataSource database = this.direct.database();
		String quote = location.quote();
		String qualifier = (QUOTABLE.matcher(location.schema()).matches() && !quote.isBlank())
				? quote + location.schema() + quote + "." : "";
		return Stream.concat(Stream.of(database), pool().map(database::on))
			.flatMap((connections) -> Stream.of(new EntryPath(connections, qualifier), new EntryPath(connections, "")));
	}

	/** Return the pool of the calling thread, if the data source reveals it. */
	private Stream<DataSource> pool() {
		try {
			return Stream.of(Routing.forWriting(() -> {
				DataSource inner = Routing.innermost(this.dataSource);
				// Wrappers and routers pass this call on, and a pool is the one that can
				// be closed
				return (inner.isWrapperFor(AutoCloseable.class)
						&& inner.unwrap(AutoCloseable.class) instanceof DataSource pool) ? pool : inner;
			})).filter((pool) -> !pool.equals(this.dataSource));
		}
		catch (SQLException ex) {
			return Stream.empty();
		}
	}

	/** The result of a search, without a path if there is none. */
	private record Finding(@Nullable EntryPath path, long time) {
	}

}
