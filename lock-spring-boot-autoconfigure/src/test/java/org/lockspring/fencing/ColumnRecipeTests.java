package org.lockspring.fencing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

import org.junit.jupiter.api.Tag;
import org.lockspring.testing.UsesServer;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Sends the statements of docs/guide/other-resources.md, without a transaction. */
@Tag("slow")
@UsesServer("h2")
class ColumnRecipeTests extends GuardedResourceContract {

	private static final Pattern SQL = Pattern.compile("```sql\n([^`]*)```");

	private final NamedParameterJdbcTemplate jdbc = new NamedParameterJdbcTemplate(
			new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"));

	private final List<String> statements = statements();

	private int accounts;

	ColumnRecipeTests() {
		this.jdbc.getJdbcOperations()
			.execute("CREATE TABLE account (id INT PRIMARY KEY, balance BIGINT, fence BIGINT NOT NULL DEFAULT 0)");
	}

	private static List<String> statements() {
		try {
			return SQL.matcher(Files.readString(Path.of("../docs/guide/other-resources.md")))
				.results()
				.map((statement) -> statement.group(1))
				.toList();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@Override
	protected Resource create() {
		int id = ++this.accounts;
		this.jdbc.update("INSERT INTO account (id, balance) VALUES (:id, 0)", Map.of("id", id));
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				AtomicLong read = new AtomicLong();
				return List.of(() -> update(0, id, token, 0), () -> read.set(number()),
						() -> update(2, id, token, read.get() + 1));
			}

			@Override
			public long number() {
				return ColumnRecipeTests.this.jdbc.queryForObject(ColumnRecipeTests.this.statements.get(1),
						Map.of("id", id), Long.class);
			}

		};
	}

	private void update(int statement, int id, FencingToken token, long balance) {
		int updated = this.jdbc.update(this.statements.get(statement),
				Map.of("id", id, "token", token.value(), "balance", balance));
		if (updated == 0) {
			throw new StaleFencingTokenException("account " + id, token, token, "another holder has claimed it");
		}
	}

}
