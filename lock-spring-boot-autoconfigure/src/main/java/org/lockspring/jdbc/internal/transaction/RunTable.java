package org.lockspring.jdbc.internal.transaction;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.CleanupSession;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.SqlText;
import org.lockspring.sql.internal.RowFilter;
import org.lockspring.sql.internal.TableCleanup;
import org.lockspring.transaction.internal.TransactionConflictException;

import org.springframework.transaction.IllegalTransactionStateException;

/**
 * The table {@code lock_run}. Its primary key, the name and the period, admits one run. A
 * failed run must not keep the next one out, so its period has a prefix. Times are texts,
 * which all databases compare and return in the same way, and people can read. The end of
 * a period has the offset of its schedule, if that is known.
 */
record RunTable(JdbcSession session) {

	private static final DateTimeFormatter MILLIS = new DateTimeFormatterBuilder().appendInstant(3).toFormatter();

	private static final String FAILED = "failed ";

	/** The outcome of a run in an open transaction, which nobody else can see. */
	private static final String OPEN = "";

	private static final String ROW = " WHERE name = :name AND period = :period";

	/** A run that has failed can end again, if advice repeats its call. */
	private static final String END = "UPDATE lock_run SET outcome = :outcome, millis = :millis" + ROW
			+ " AND outcome IN (:before, '" + Outcome.FAILED + "')";

	private static final DateTimeFormatter WITH_OFFSET = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ssxxx",
			Locale.ROOT);

	/** The period of a row that exists only while its lock is taken. */
	private static final String GATE = "gate";

	/** Periods of such rows that sort before and after all times. */
	private static final List<String> BOUNDS = List.of("0", "00", "9");

	private static final String SELECT = "SELECT name, period, period_end, outcome, instance, started_at, millis "
			+ "FROM lock_run WHERE ";

	/** Work can ask for the last run before it, and has added its own already. */
	private static final String RUNS = " AND outcome <> :empty ORDER BY started_at DESC";

	/** All other periods begin with a letter, which follows the digits of a time. */
	private static final String PERIODS = SELECT
			+ "name = :name AND period < :before AND outcome <> :empty ORDER BY period DESC {limit}";

	// Only this order is that of the index
	private static final String LATEST = SELECT + "name >= :first AND name < :end" + RUNS + " {limit}";

	// For a range, PostgreSQL may expect many rows, and search all runs by their start
	private static final String LATEST_OF_NAME = SELECT + "name = :first" + RUNS + ", outcome {limit}";

	Instant now() {
		return Instant.EPOCH.plus(this.session.query("{clock}").get(0).number(0), ChronoUnit.MICROS);
	}

	/**
	 * Add a run in the open transaction, which must {@link #commit} it. Waits for other
	 * transactions that add the same run.
	 * @return the committed run that was there before; {@code null} if there was none
	 */
	@Nullable LockRun begin(StoredRun run) {
		return add(row(run, "outcome", OPEN));
	}

	/**
	 * Keep other runs with the name of a run waiting until the open transaction ends,
	 * whatever their period is, and then search for its rival.
	 */
	@Nullable LockRun rival(LockRun run, RivalSearch search) {
		return search.choice().apply(lockPeriods(run.key(), search.before(), search.limit()));
	}

	/** Return whether a plain query would start the snapshot of the open transaction. */
	boolean queryStartsSnapshot() {
		return !this.session.dialect().text(SqlText.RUN_SELECT_NEWEST).isEmpty() && this.session.keepsSnapshot();
	}

	/**
	 * Keep other runs with a name waiting until the open transaction ends, and return the
	 * latest periods. With a snapshot from here, locks in the work would be refused.
	 */
	List<StoredRun> lockPeriods(String name, Instant before, int limit) {
		// The key of a deleted row stays locked
		insertMarker(name, GATE);
		delete(name, GATE);
		if (!queryStartsSnapshot()) {
			return latestPeriods(name, before, limit);
		}
		// A locking read also locks the gaps around its rows, which must not reach those
		// of
		// another name. It reads one live row beyond its range, hence two lower bounds
		BOUNDS.forEach((bound) -> insertMarker(name, bound));
		List<SqlRow> rows = this.session.query("{run_select_newest}", Map.of("name", new SqlKey(name), "first",
				BOUNDS.get(1), "before", MILLIS.format(before), "rows", limit));
		BOUNDS.forEach((bound) -> delete(name, bound));
		return periods(rows);
	}

	private void insertMarker(String name, String period) {
		LockRun marker = new LockRun(name, period, null, Outcome.STARTED, "-", Instant.EPOCH, Duration.ZERO);
		this.session.insertUnlessPresent("{run_insert}", row(marker, "period", period));
	}

	private void delete(String name, String period) {
		this.session.update("DELETE FROM lock_run" + ROW, Map.of("name", new SqlKey(name), "period", period));
	}

	/**
	 * Note the end of the run that this transaction has added.
	 * @return whether the transaction still contains the run
	 */
	boolean commit(LockRun run) {
		return this.session.update(END, row(run, "before", OPEN)) > 0;
	}

	/**
	 * Add a run.
	 * @return the run that was there before; {@code null} if there was none
	 */
	@Nullable LockRun add(StoredRun run) {
		return add(row(run, "period", run.run().period()));
	}

	private @Nullable LockRun add(Map<String, ?> row) {
		this.session.verifyServer();
		if (this.session.insertUnlessPresent("{run_insert}", row)) {
			return null;
		}
		return this.session.query("{run_select}", row)
			.stream()
			.findFirst()
			.map(RunTable::otherRun)
			.orElseThrow(
					() -> new TransactionConflictException("Another caller has recorded a run of this 'once' method "
							+ "after the transaction took its snapshot"));
	}

	private static LockRun otherRun(SqlRow row) {
		if (row.text(3).isBlank()) {
			throw new IllegalTransactionStateException(("This transaction has already begun the work of %s, which has "
					+ "failed or calls itself. Retry the whole transaction, and not the method inside it")
				.formatted(LockRequest.describe(row.text(0))));
		}
		return run(row);
	}

	/** Return the run that keeps others out of a period. Locks nothing. */
	@Nullable LockRun find(String name, String period) {
		return this.session
			.query(SELECT + "name = :name AND period = :period AND outcome <> :empty",
					Map.of("name", new SqlKey(name), "period", period))
			.stream()
			.map(RunTable::run)
			.findFirst()
			.orElse(null);
	}

	void end(LockRun run) {
		this.session.update(END, row(run, "before", Outcome.STARTED.name()));
	}

	/** Add a run that has succeeded, even if its period has been recorded as missed. */
	void complete(StoredRun run) {
		LockRun found = add(run);
		if (found != null && found.outcome() == Outcome.MISSED) {
			remove(found);
			var unused = add(run);
		}
	}

	/** Delete a run whose work has not started. */
	void remove(LockRun run) {
		delete(run.key(), run.period());
	}

	int removeAll(String name) {
		return this.session.update("DELETE FROM lock_run WHERE name = :name", Map.of("name", new SqlKey(name)));
	}

	/** Replace the last failure in the period of a run. */
	void addFailure(LockRun run) {
		Map<String, ?> row = row(run, "period", FAILED + run.period());
		this.session.update("DELETE FROM lock_run" + ROW, row);
		this.session.insertUnlessPresent("{run_insert}", row);
	}

	List<LockRun> latest(String prefix, int limit) {
		if (limit == 0) {
			// Checks the table, but waits for no row
			this.session.require(SELECT + "1 = 0");
			return List.of();
		}
		Map<String, Object> range = SqlKey.range(prefix);
		range.put("rows", Math.max(1, limit));
		return this.session.query(prefix.endsWith("}") ? LATEST_OF_NAME : LATEST, range)
			.stream()
			.map(RunTable::run)
			.sorted(Comparator.comparing(LockRun::startedAt).reversed().thenComparing((run) -> run.outcome().name()))
			.limit(limit)
			.toList();
	}

	List<StoredRun> latestPeriods(String name, Instant before, int limit) {
		return periods(this.session.query(PERIODS,
				Map.of("name", new SqlKey(name), "before", MILLIS.format(before), "rows", limit)));
	}

	private static List<StoredRun> periods(List<SqlRow> rows) {
		return rows.stream()
			.filter((row) -> !row.text(2).isEmpty())
			.map((row) -> new StoredRun(run(row),
					row.text(2).endsWith("Z") ? null : OffsetDateTime.parse(row.text(2)).getOffset()))
			.toList();
	}

	@Nullable String firstName(String from) {
		return this.session.query("{run_select_name}", Map.of("first", new SqlKey(from), "rows", 1))
			.stream()
			.map((row) -> row.text(0))
			.findFirst()
			.orElse(null);
	}

	/**
	 * Return a cleanup of the periods that have ended before a time, and of failures
	 * before it. Work that is done only once has no end.
	 */
	static TableCleanup cleanup(LockTables tables) {
		return new TableCleanup(
				new RowFilter("lock_run", List.of("name", "period"),
						"(period_end < :time OR (period LIKE '" + FAILED + "%' AND started_at < :time))"),
				"(name, period, period_end, outcome, instance, started_at, millis) "
						+ "VALUES (:name, '-', :time, 'COMMITTED', '-', :time, 0)",
				tables);
	}

	static void deleteOld(AutoCommitDataSource database, TableCleanup rows, Supplier<Instant> time) {
		rows.run(() -> new CleanupSession(database).target(Map.of("time", MILLIS.format(time.get()))));
	}

	private static Map<String, ?> row(LockRun run, String parameter, String value) {
		return row(new StoredRun(run, null), parameter, value);
	}

	/** Return the parameters for a run, with one more or another value. */
	private static Map<String, ?> row(StoredRun stored, String parameter, String value) {
		LockRun run = stored.run();
		Map<String, Object> row = new HashMap<>(Map.of("name", new SqlKey(run.key()), "period", run.period(), "outcome",
				run.outcome().name(), "instance", run.instance(), "startedAt", MILLIS.format(run.startedAt()), "millis",
				run.duration().toMillis()));
		if (run.periodEnd() != null) {
			row.put("periodEnd", (stored.offset() != null)
					? WITH_OFFSET.format(run.periodEnd().atOffset(stored.offset())) : run.periodEnd().toString());
		}
		row.put(parameter, value);
		return row;
	}

	private static LockRun run(SqlRow row) {
		return new LockRun(row.text(0), row.text(1).replace(FAILED, ""),
				row.text(2).isEmpty() ? null : Instant.parse(row.text(2)), Outcome.valueOf(row.text(3)), row.text(4),
				Instant.parse(row.text(5)), Duration.ofMillis(row.number(6)));
	}

}
