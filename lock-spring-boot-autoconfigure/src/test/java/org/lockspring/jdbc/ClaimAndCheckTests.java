package org.lockspring.jdbc;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.FenceTables;
import org.lockspring.testing.PostgresServer;
import org.lockspring.testing.UsesServer;
import org.lockspring.transaction.internal.TransactionGuard;
import org.postgresql.ds.PGSimpleDataSource;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The first statement of a transaction also looks for the commits of newer holders. */
@Tag("slow")
@UsesServer("postgresql")
class ClaimAndCheckTests {

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private static final String NAME = "app:{k}";

	private static final FencingToken OLD = new FencingToken(1, "old");

	private static final FencingToken NEW = new FencingToken(2, "new");

	private final PGSimpleDataSource database = PostgresServer.freshDatabase();

	private final JdbcTemplate jdbc = new JdbcTemplate(this.database);

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void commitThatWasRecordedWhileTheClaimWaitedIsFound(boolean rewritesBatches) {
		this.database.setReWriteBatchedInserts(rewritesBatches);
		TransactionTemplate transaction = new TransactionTemplate(new JdbcTransactionManager(this.database));
		transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		try (JdbcFencingGuard guard = new JdbcFencingGuard(this.database, "redis", PATIENCE, Duration.ofDays(1))) {
			FenceTables.create(this.jdbc.getDataSource());
			guard.claim(NAME, OLD);
			Supplier<Boolean> older = () -> transaction
				.execute((status) -> TransactionGuard.of(guard).claimAndCheckCommits(NAME, OLD) != null);
			assertThat(older.get()).isTrue();
			CompletableFuture<Boolean> accepted = transaction.execute((outer) -> {
				guard.claimInTransaction(NAME, NEW, false);
				CompletableFuture<Boolean> waiting = CompletableFuture.supplyAsync(older,
						new SimpleAsyncTaskExecutor());
				await().until(
						() -> !this.jdbc
							.queryForList("SELECT 1 FROM pg_stat_activity "
									+ "WHERE datname = current_database() AND wait_event_type = 'Lock'")
							.isEmpty());
				transaction.executeWithoutResult((inner) -> guard.recordCommit(NAME, NEW));
				outer.setRollbackOnly();
				return waiting;
			});
			assertThat(accepted).succeedsWithin(PATIENCE).isEqualTo(false);
		}
	}

}
