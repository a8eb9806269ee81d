package org.lockspring.databases;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.backend.StoredLock;
import org.lockspring.fencing.internal.InnerCommits;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.internal.Housekeeping;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.SqlServers;

import org.springframework.dao.QueryTimeoutException;

import static org.assertj.core.api.Assertions.assertThat;

/** The cleanup and the list of locks, in tables with more rows than a statement reads. */
abstract class LargeTableContract extends DatabaseFixture {

	static final LockTables TABLES = new LockTables(null, "lock_",
			List.of(SqlDialect.standard("HSQL Database Engine")));

	static final int ROWS = 13_000;

	final Statements statements = new Statements();

	HikariDataSource pool;

	private final String platform;

	LargeTableContract(Engine engine, String platform) {
		super(engine);
		this.platform = platform;
	}

	@BeforeAll
	void createTables() {
		SqlServers.withTables(this.database, this.platform, "lock", "fence", "run");
		this.pool = closeAtTheEnd(Disguise.pool(this.database, this.statements));
		this.pool.setMaximumPoolSize(1);
	}

	@BeforeEach
	void emptyTables() {
		Stream.of(CleanedTable.values()).forEach((each) -> this.observer.execute("TRUNCATE TABLE " + each.table));
	}

	static String name(int number) {
		return "shop:{order:%05d}".formatted(number);
	}

	/** Insert rows, and let the first one of each group be old. */
	void fill(CleanedTable table, int rows, int group) {
		table.insert(this.observer, IntStream.range(0, rows).mapToObj((i) -> table.row(name(i), i % group == 0)));
	}

	Housekeeping cleanup(CleanedTable table) {
		return table.cleanup(this.pool, TABLES, LongTtl.VALUE);
	}

	@ParameterizedTest
	@EnumSource
	void oneOfManyInstancesCleansTheirNamespaceInEachHour(CleanedTable table) {
		fill(table, ROWS, 50);
		List<String> foreign = List.of("shoe:{a}", "shop2:{a}", "shops:{a}");
		table.insert(this.observer, foreign.stream().map((name) -> table.row(name, true)));
		long hour = hour();
		table.insert(this.observer, Stream.of(table.row("shop:#cleanup-" + (hour - 1), true)));
		cleanup(table).clean();
		assertThat(table.names(this.observer, "old")).containsExactlyInAnyOrderElementsOf(foreign);
		assertThat(table.names(this.observer, "kept")).hasSize(ROWS - ROWS / 50);
		long passes = IntStream.range(0, 4).filter((i) -> this.statements.count(cleanup(table)::clean) > 3).count();
		assertThat(passes).isLessThanOrEqualTo(hour() - hour);
	}

	private static long hour() {
		return Instant.now().getEpochSecond() / 3600;
	}

	@Test
	void windowCanEndAmongThePeriodsOfOneJob() {
		Random random = new Random(Repetitions.seed(95));
		List<String> rows = new ArrayList<>();
		int job = 0;
		for (int periods : new int[] { 1999, 1, 3, 4100, 1, 2 }) {
			for (int period = 0; period < periods; period++) {
				boolean old = period == periods - 1 || (period + 1) % 2000 < 2 || random.nextInt(50) == 0;
				rows.add(CleanedTable.RUN.row(name(job), old).replaceFirst(", '[^']+'", ", 'p%05d'".formatted(period)));
			}
			job++;
		}
		CleanedTable.RUN.insert(this.observer, rows.stream());
		int kept = CleanedTable.RUN.names(this.observer, "kept").size();
		cleanup(CleanedTable.RUN).clean();
		assertThat(CleanedTable.RUN.names(this.observer, "old")).isEmpty();
		assertThat(CleanedTable.RUN.names(this.observer, "kept")).hasSize(kept);
	}

	@Test
	void claimStaysIfItIsRenewedAfterTheSearchOrHasANewerInnerCommit() {
		CleanedTable fence = CleanedTable.FENCE;
		fill(fence, 150, 1);
		fence.insert(this.observer,
				IntStream.range(90, 120).mapToObj((i) -> fence.row(InnerCommits.of(name(i)), i != 110)));
		Housekeeping cleanup = cleanup(fence);
		this.statements.before("DELETE", () -> this.observer
			.update("UPDATE lock_fence SET updated_at = CURRENT_TIMESTAMP WHERE resource = ?", name(7)));
		cleanup.clean();
		assertThat(fence.names(this.observer, "old")).containsExactlyInAnyOrder(name(7), name(110));
		assertThat(fence.names(this.observer, "kept")).containsExactly(InnerCommits.of(name(110)));
	}

	@Test
	void listFindsHeldLocksAlsoIfOneScanTakesTooLong() {
		fill(CleanedTable.ENTRY, 6500, 1);
		CleanedTable.ENTRY.insert(this.observer, Stream.of("('shops:{a}', 'other', 1, 4000000000000000)"));
		List<String> held = IntStream.of(0, 1999, 2000, 2001, 6499).mapToObj(LargeTableContract::name).toList();
		held.forEach((name) -> this.observer
			.update("UPDATE lock_entry SET expires_at = 4000000000000000 WHERE name = ?", name));
		try (JdbcLockBackend backend = new JdbcLockBackend(this.pool, TABLES, (same) -> same, Duration.ofDays(7),
				LongTtl.VALUE)) {
			assertThat(backend.findAll("shop:{", 100)).extracting(StoredLock::name).isEqualTo(held);
			assertThat(listAfterTimeout(backend, 100)).isEqualTo(held);
			assertThat(listAfterTimeout(backend, 3)).isEqualTo(held.subList(0, 3));
			assertThat(this.statements.all()).filteredOn((sql) -> sql.contains("GROUP BY")).hasSize(2);
			assertThat(this.statements.count(() -> assertThat(backend.find(name(2000)).owner()).isEqualTo("old")))
				.isOne();
			assertThat(backend.find(name(1))).isNull();
		}
	}

	private List<String> listAfterTimeout(JdbcLockBackend backend, int limit) {
		this.statements.clear();
		this.statements.before("SELECT name, owner", () -> {
			throw new QueryTimeoutException("too many rows");
		});
		return backend.findAll("shop:{", limit).stream().map(StoredLock::name).toList();
	}

}
