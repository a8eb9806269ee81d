package org.lockspring.composition;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import org.junit.jupiter.api.Test;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.internal.TransactionConflict;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.r2dbc.internal.R2dbcLeaseParticipant;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThatException;

class ReactiveClaimTests extends ClaimContract {

	@Test
	@UsesServer("postgresql")
	void innerTransactionFailsIfAnErrorUndoesTheClaimOfALockInsideTheOuterOne() {
		DriverManagerDataSource database = SqlServers.freshDatabase("postgresql", "fence");
		ConnectionFactory connections = connect(database);
		FencedR2dbcTransactionManager manager = new FencedR2dbcTransactionManager(connections, new R2dbcFencingGuard(
				connections, LockTables.DEFAULT, "memory", Duration.ofSeconds(5), Duration.ofDays(7)));
		TransactionalOperator transaction = TransactionalOperator.create(manager,
				new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW));
		MemoryLockBackend store = new MemoryLockBackend();
		try (LockTemplate template = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"),
				List.of(new R2dbcLeaseParticipant(true, false, new Reporter())))) {
			Mono<Void> inner = DatabaseClient.create(connections)
				.inConnection((outer) -> transaction.transactional(Flux.from(outer.createStatement("?").execute())
					.flatMap(Result::getRowsUpdated)
					.onErrorComplete()
					.then()));
			assertThatException()
				.isThrownBy(transaction
					.transactional(new ReactiveLockTemplate(template).execute(REQUEST, (lease) -> inner))::block)
				.isInstanceOf(TransactionConflict.class);
		}
	}

	private static ConnectionFactory connect(DriverManagerDataSource database) {
		String user = database.getUrl().contains("mysql") ? "root"
				: database.getUsername() + ":" + database.getPassword();
		return ConnectionFactories.get(database.getUrl().replace("jdbc:", "r2dbc:").replace("//", "//" + user + "@"));
	}

	@Override
	Engine start(DriverManagerDataSource database, MemoryLockBackend store) {
		ConnectionFactory connections = connect(database);
		R2dbcFencingGuard guard = new R2dbcFencingGuard(connections, LockTables.DEFAULT, "memory",
				Duration.ofSeconds(1), Duration.ofDays(7));
		DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
		definition.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		TransactionalOperator transaction = TransactionalOperator
			.create(new FencedR2dbcTransactionManager(connections, guard), definition);
		LockTemplate template = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"),
				List.of(new R2dbcLeaseParticipant(false, false, this.reporter), observations()));
		DatabaseClient client = DatabaseClient.create(connections);
		Mono<Long> deposit = new ReactiveLockTemplate(template).execute(REQUEST, (lease) -> transaction
			.transactional(client.sql("UPDATE account SET balance = balance + 1").fetch().rowsUpdated()));
		return new Engine() {

			@Override
			public void deposit() {
				deposit.block();
			}

			@Override
			public void depositAfterRead(Runnable meanwhile, Runnable beforeRetry) {
				transaction
					.transactional(client.sql("SELECT balance FROM account")
						.then()
						.then(Mono.fromFuture(() -> CompletableFuture.runAsync(meanwhile)))
						.then(deposit.onErrorResume((ex) -> beforeRetry != null,
								(ex) -> Mono.fromFuture(CompletableFuture.runAsync(beforeRetry)).then(deposit))))
					.block();
			}

			@Override
			public void close() {
				template.close();
			}

		};
	}

}
