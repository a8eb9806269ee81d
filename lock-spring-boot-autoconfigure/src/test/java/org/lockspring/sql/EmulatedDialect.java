package org.lockspring.sql;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Runs the statements of a dialect in a compatibility mode of H2. The error codes and the
 * locking are those of H2, so it proves nothing about either on the real server.
 */
class EmulatedDialect extends SqlDialect {

	private static final String UTC = "CAST(CURRENT_TIMESTAMP AT TIME ZONE 'UTC' AS TIMESTAMP(6))";

	private final SqlDialect h2 = new H2Dialect("2.4");

	private final SqlDialect dialect;

	private final UnaryOperator<String> replacements;

	/** Create an instance that changes statements and scripts before H2 receives them. */
	EmulatedDialect(SqlDialect dialect, UnaryOperator<String> replacements) {
		this.dialect = dialect;
		this.replacements = replacements;
	}

	/** Replace what H2 cannot parse in the mode Oracle. */
	static String oracle(String sql) {
		return sql.replace("SYS_EXTRACT_UTC(SYSTIMESTAMP)", UTC)
			.replace(" SEGMENT CREATION IMMEDIATE", "")
			.replace("NUMTODSINTERVAL({seconds}, 'SECOND')", "INTERVAL '{seconds}' SECOND")
			// H2 drops the fraction
			.replace("EXTRACT(SECOND FROM " + UTC + ") * 1000000",
					"EXTRACT(SECOND FROM %1$s) * 1000000 + EXTRACT(MICROSECOND FROM %1$s)".formatted(UTC));
	}

	/** Replace what H2 cannot parse or ignores in the mode MSSQLServer. */
	static String sqlServer(String sql) {
		return sql.replace("SYSUTCDATETIME()", UTC)
			.replace("DATEDIFF_BIG", "DATEDIFF")
			.replace("@@TRANCOUNT", "1")
			.replace(" WITH (READUNCOMMITTED)", "")
			.replaceFirst("IF OBJECT_ID.*\n", "")
			.replace(" COLLATE Latin1_General_100_BIN2", "")
			.replaceFirst(" WITH \\(UPDLOCK, ROWLOCK(?:,( NOWAIT))?\\)(.*)", "$2 FOR UPDATE$1")
			.replace(" WITH (ROWLOCK, NOWAIT)", "");
	}

	@Override
	public boolean supports(String product) {
		return this.h2.supports(product);
	}

	@Override
	public String script(String table) {
		return ThrowingSupplier.of(() -> {
			String sql = new DefaultResourceLoader().getResource(this.dialect.script(table))
				.getContentAsString(StandardCharsets.UTF_8);
			Path file = Files.createTempFile("schema-" + table, ".sql");
			file.toFile().deleteOnExit();
			return Files.writeString(file, this.replacements.apply(sql)).toUri().toString();
		}).get();
	}

	@Override
	public String text(SqlText text) {
		return this.dialect.text(text);
	}

	@Override
	public String adapt(String sql) {
		return this.replacements.apply(this.dialect.adapt(sql));
	}

	@Override
	public Object parameter(Object value) {
		return this.dialect.parameter(value);
	}

	@Override
	public boolean has(SqlTrait trait) {
		return this.dialect.has(trait) || this.h2.has(trait);
	}

	@Override
	public SqlError classify(String state, int code) {
		return this.h2.classify(state, code);
	}

	@Override
	public boolean hasRolledBack(SqlSession session, SqlError error, int code) {
		return this.dialect.hasRolledBack(session, error, code);
	}

	@Override
	public String limitWait(String sql, boolean brief) {
		return this.dialect.limitWait(sql, brief);
	}

	@Override
	public List<SqlRow> lock(TransactionSession session, SqlText statement, RowLock row) {
		return this.dialect.lock(session, statement, row);
	}

	@Override
	public Duration longestWait() {
		return this.dialect.longestWait();
	}

}
