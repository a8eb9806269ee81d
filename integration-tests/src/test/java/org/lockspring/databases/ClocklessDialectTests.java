package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockMode;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.StoredLock;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlText;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;

/** A dialect for the backend and the fence need not replace {@link SqlText#CLOCK}. */
@Tag("slow")
@UsesServer("mysql")
class ClocklessDialectTests extends DatabaseFixture {

	private final LockTables tables = new LockTables(null, "lock_", List.of(new Clockless()));

	ClocklessDialectTests() {
		super(Engine.MYSQL);
	}

	@BeforeAll
	void createTables() {
		start("jdbc").close();
	}

	@Test
	void locksAreListed() {
		try (JdbcLockBackend backend = new JdbcLockBackend(this.database, this.tables, UnaryOperator.identity(),
				Duration.ofDays(1), LongTtl.VALUE)) {
			assertThat(backend.findAll("bank:{", 10)).isEmpty();
			Entries.granted(backend, attempt("bank:{free}")).release().toCompletableFuture().join();
			Entries.granted(backend, attempt("bank:{held}"));
			assertThat(backend.findAll("bank:{", 10)).extracting(StoredLock::name).containsExactly("bank:{held}");
		}
	}

	private static LockAttempt attempt(String name) {
		return new LockAttempt(name, "me", LockMode.EFFICIENCY, LongTtl.VALUE, name);
	}

	@ParameterizedTest
	@EnumSource(names = { "ENTRY", "FENCE" })
	void oldRowsAreDeleted(CleanedTable table) {
		table.insert(this.observer, Stream.of(table.row("shop:{a}", true), table.row("shop:{b}", false)));
		table.cleanup(this.database, this.tables, LongTtl.VALUE).clean();
		assertThat(table.names(this.observer, "old")).isEmpty();
		assertThat(table.names(this.observer, "kept")).containsExactly("shop:{b}");
	}

	/** MySQL refuses the standard text of the clock. */
	private static final class Clockless extends SqlDialect {

		@Override
		public boolean supports(String product) {
			return product.equals("MySQL");
		}

		@Override
		public String text(SqlText text) {
			return switch (text) {
				case NOW -> "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";
				case TIME_AGO -> "CURRENT_TIMESTAMP(6) - INTERVAL {seconds} SECOND";
				case LIMIT -> "LIMIT {rows}";
				default -> super.text(text);
			};
		}

	}

}
