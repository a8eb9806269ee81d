package org.lockspring.sql.internal;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

import org.lockspring.sql.SqlKey;
import org.lockspring.sql.SqlRow;
import org.lockspring.sql.internal.RowFilter.RowKey;

/**
 * Searches a table along its primary key, one window of rows at a time, so that no
 * statement's time depends on the size of the table. Locks nothing.
 */
public final class KeyWindows {

	/** Fits into the default timeouts even if each row costs a read from the disk. */
	private static final int SIZE = 2000;

	private final RowFilter filter;

	private final BiFunction<String, Map<String, ?>, List<SqlRow>> database;

	private final Map<String, Object> values;

	private final String upperBound;

	private String name;

	private Step step = Step.FIRST_NAMES;

	private long passedOver;

	/**
	 * Prepare a search.
	 * @param prefix what the names begin with; may be empty
	 * @param parameters those of the filter
	 * @param database runs a query
	 */
	public KeyWindows(RowFilter filter, String prefix, Map<String, ?> parameters,
			BiFunction<String, Map<String, ?>, List<SqlRow>> database) {
		this.filter = filter;
		this.database = database;
		this.values = prefix.isEmpty() ? new HashMap<>() : SqlKey.range(prefix);
		this.values.putAll(parameters);
		this.values.put("rows", SIZE);
		this.upperBound = prefix.isEmpty() ? "" : "WHERE walked < :end";
		// Some databases take an empty text for NULL
		this.name = prefix.isEmpty() ? " " : prefix;
	}

	public boolean hasNext() {
		return this.step != Step.END;
	}

	/** Return the keys of the matching rows in the next window, ordered by name. */
	public List<RowKey> next() {
		return (this.step == Step.REST_OF_NAME) ? nextOfName() : nextNames();
	}

	private List<RowKey> nextNames() {
		List<SqlRow> groups = read(this.filter.name(), (this.step == Step.FIRST_NAMES) ? " >= :name" : " > :name",
				this.upperBound);
		this.step = !isFull(groups) ? Step.END : (this.filter.key().size() > 1) ? Step.REST_OF_NAME : Step.NAMES;
		this.name = last(groups);
		this.values.put("after", " ");
		return groups.stream()
			.filter(KeyWindows::matches)
			.map((row) -> new RowKey(row.text(0), row.text(2)))
			.filter((key) -> this.step != Step.REST_OF_NAME || !key.name().equals(this.name))
			.toList();
	}

	/** A window can end among the rows of one name, of which there may be millions. */
	private List<RowKey> nextOfName() {
		String column = this.filter.lastColumn();
		List<SqlRow> groups = read(column, " = :name AND " + column + " > :after", "");
		this.step = isFull(groups) ? Step.REST_OF_NAME : Step.NAMES;
		this.values.put("after", last(groups));
		return groups.stream().filter(KeyWindows::matches).map((row) -> new RowKey(this.name, row.text(2))).toList();
	}

	private List<SqlRow> read(String column, String comparison, String bound) {
		this.values.put("name", new SqlKey(this.name));
		// All rows that do not match form one group, so the result is small, but still
		// tells where the window ends. With the upper bound inside, PostgreSQL could
		// underestimate the range, and sort all of it
		String window = """
				SELECT MAX(walked) AS highest, COUNT(*) AS counted, matching FROM (
					SELECT %1$s AS walked, CASE WHEN %2$s THEN %3$s END AS matching
					FROM %4$s WHERE %5$s ORDER BY %6$s {limit}) part
				%7$s GROUP BY matching, CASE WHEN matching IS NOT NULL THEN walked END ORDER BY 1""".formatted(column,
				this.filter.condition(), this.filter.lastColumn(), this.filter.table(), this.filter.name() + comparison,
				String.join(", ", this.filter.key()), bound);
		List<SqlRow> groups = this.database.apply(window, this.values);
		this.passedOver += groups.stream()
			.filter((group) -> !matches(group))
			.mapToLong((group) -> group.number(1))
			.sum();
		return groups;
	}

	/** Return about how many rows have not matched so far. */
	long passedOver() {
		return this.passedOver;
	}

	private static boolean matches(SqlRow group) {
		return group.values().get(2) != null;
	}

	private static boolean isFull(List<SqlRow> groups) {
		return groups.stream().mapToLong((group) -> group.number(1)).sum() == SIZE;
	}

	private static String last(List<SqlRow> groups) {
		return groups.isEmpty() ? "" : groups.get(groups.size() - 1).text(0);
	}

	private enum Step {

		FIRST_NAMES, NAMES, REST_OF_NAME, END

	}

}
