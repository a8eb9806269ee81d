package org.lockspring.composition;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.internal.report.Reporter;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.r2dbc.internal.R2dbcLeaseParticipant;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.LongTtl;
import reactor.core.publisher.Mono;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

class ReactiveClaimTests extends ClaimContract {

	@Override
	Engine start(DriverManagerDataSource database, MemoryLockBackend store) {
		String user = database.getUrl().contains("mysql") ? "root"
				: database.getUsername() + ":" + database.getPassword();
		ConnectionFactory connections = ConnectionFactories
			.get(database.getUrl().replace("jdbc:", "r2dbc:").replace("//", "//" + user + "@"));
		R2dbcFencingGuard guard = new R2dbcFencingGuard(connections, LockTables.DEFAULT, "memory",
				Duration.ofSeconds(1), Duration.ofDays(7));
		DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
		definition.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		TransactionalOperator transaction = TransactionalOperator
			.create(new FencedR2dbcTransactionManager(connections, guard), definition);
		LockTemplate template = new LockTemplate(new LockBackends(store, store), LongTtl.settings("app"),
				List.of(new R2dbcLeaseParticipant(false, false, new Reporter())));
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
