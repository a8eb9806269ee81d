package org.lockspring.sql;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;
import org.lockspring.internal.Memo;

import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.util.function.ThrowingSupplier;

/**
 * The tables in one kind of database. Public for the packages {@code jdbc} and
 * {@code r2dbc}; applications do not need it.
 *
 * @since 0.1.0
 */
public final class SqlDatabase {

	private static final Pattern BRACES = Pattern.compile("\\{([a-z_]+)}");

	// Neither a cast of PostgreSQL nor a part of a time
	private static final Pattern PARAMETER = Pattern.compile("(?<![:\\w']):([a-z]\\w*)");

	private final SqlDialect dialect;

	private final LockTables tables;

	/** No statement contains a value, so there are only a few dozen. */
	private final Map<String, Prepared> prepared = new ConcurrentHashMap<>();

	private final ServerCheck check;

	SqlDatabase(SqlDialect dialect, String version, LockTables tables) {
		this.check = new ServerCheck(dialect, version, tables.reporter());
		this.dialect = dialect;
		this.tables = tables;
	}

	/**
	 * Return the dialect.
	 * @return the dialect
	 */
	public SqlDialect dialect() {
		return this.dialect;
	}

	/**
	 * Return the names of the tables.
	 * @return the names
	 */
	public LockTables tables() {
		return this.tables;
	}

	/**
	 * Warn if a server only shares the protocol of the dialect, or lacks a setting that
	 * the dialect needs. Asks each server once, and throws no exception.
	 * @param url identifies the server, and is never shown
	 * @param session a session on it; {@code null} to judge only by its version
	 */
	public void verify(String url, @Nullable SqlSession session) {
		this.check.run(url, session);
	}

	/**
	 * Return the statement that creates a table.
	 * @param table {@code lock}, {@code fence} or {@code run}
	 * @return SQL without a final semicolon
	 */
	public String createStatement(String table) {
		Resource script = new DefaultResourceLoader(this.dialect.getClass().getClassLoader())
			.getResource(this.dialect.script(table));
		String sql = ThrowingSupplier.of(() -> script.getContentAsString(StandardCharsets.UTF_8)).get();
		return this.tables.rename(sql).strip().replaceFirst(";$", "");
	}

	/**
	 * Return what to do about missing tables, beginning with the fix that applies to this
	 * application.
	 * @param tables any of {@code lock}, {@code fence} and {@code run}
	 * @return two paragraphs without the last period
	 */
	public String creationRemedy(List<String> tables) {
		// PostgreSQL and Oracle hide a table from a user without rights
		return howToCreate(tables) + "\n\nIf a table already exists, "
				+ (this.tables.tools().schema().isEmpty() ? "set lock.tables.schema to its schema, or " : "")
				+ "check that the database's user may use it and its schema";
	}

	private String howToCreate(List<String> missing) {
		String statements = missing.stream().map(this::createStatement).collect(Collectors.joining(";\n", "\n", ";"));
		Optional<String> migration = this.tables.tools().advice();
		for (String table : missing) {
			String refusal = this.tables.creationFailure(table);
			if (refusal != null) {
				return "The database has refused to create it (%s). Let a user with the privilege CREATE run:%s"
					.formatted(refusal, statements);
			}
		}
		return missing.stream().anyMatch(this.tables::isCreated)
				? "The library creates it only at startup, and only in the default database and schema. Run:"
						+ statements
				: migration.orElse("Set lock.tables.initialize=always, or run:" + statements);
	}

	/**
	 * Return what to do about a transaction that keeps a row locked.
	 * @param table the default name of the row's table
	 * @return a sentence, with this database's statements if they are known
	 */
	public String blockerRemedy(String table) {
		OpenTransactions open = this.dialect.openTransactions();
		return (open != null) ? open.advice(this.tables.rename(table))
				: "Look for the longest idle session with a lock on " + this.tables.rename(table) + ", and end it";
	}

	/**
	 * Prepare a statement for a driver.
	 * @param sql a statement in the syntax of {@link SqlText}
	 * @param parameters its parameters and numbers. A missing parameter is NULL, and a
	 * list of {@link Bound} fragments stands for them, separated by commas
	 * @return the statement with a question mark for each value
	 */
	public Bound bind(String sql, Map<String, ?> parameters) {
		Prepared statement = Memo.in(this.prepared, sql, this::prepare);
		String text = statement.text();
		for (String number : statement.numbers()) {
			text = text.replace("{" + number + "}",
					Long.toString(((Number) Objects.requireNonNull(parameters.get(number), number)).longValue()));
		}
		List<@Nullable Object> values = new ArrayList<>(statement.parameters().size());
		for (String name : statement.parameters()) {
			Object value = name.equals("empty") ? "" : parameters.get(name);
			if (value instanceof List<?> fragments) {
				text = splice(text, values, fragments);
			}
			else {
				values.add((value != null) ? this.dialect.parameter(value) : null);
			}
		}
		return new Bound(text, values);
	}

	/** Replace the first question mark that has no value yet, and add the new values. */
	private static String splice(String text, List<@Nullable Object> values, List<?> fragments) {
		int at = -1;
		for (int i = 0; i <= values.size(); i++) {
			at = text.indexOf('?', at + 1);
		}
		StringJoiner spliced = new StringJoiner(", ", text.substring(0, at), text.substring(at + 1));
		for (Object each : fragments) {
			Bound fragment = (Bound) each;
			spliced.add(fragment.text());
			values.addAll(fragment.values());
		}
		return spliced.toString();
	}

	private Prepared prepare(String sql) {
		String text = this.tables.rename(this.dialect.adapt(resolve(sql)));
		return new Prepared(PARAMETER.matcher(text).replaceAll("?"), names(PARAMETER, text), names(BRACES, text));
	}

	private String resolve(String sql) {
		return BRACES.matcher(sql)
			.replaceAll((found) -> Matcher.quoteReplacement(Arrays.stream(SqlText.values())
				.filter((text) -> text.name().equalsIgnoreCase(found.group(1)))
				.findFirst()
				.map((text) -> resolve(this.dialect.text(text)))
				.orElse(found.group())));
	}

	private static List<String> names(Pattern pattern, String sql) {
		return pattern.matcher(sql).results().map((found) -> found.group(1)).toList();
	}

	/**
	 * A statement for a driver.
	 *
	 * @param text the SQL, with a question mark for each value
	 * @param values the values; each {@code null} is a text
	 */
	public record Bound(String text, List<@Nullable Object> values) {
	}

	private record Prepared(String text, List<String> parameters, List<String> numbers) {
	}

}
