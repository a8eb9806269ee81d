package org.lockspring.r2dbc;

import java.time.Duration;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.sql.LockTables;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.MariaDbServer;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

@Tag("slow")
@UsesServer("mariadb")
class MariaDbR2dbcTests extends FencedR2dbcTransactionContract {

	private String url;

	private ConnectionPool pool;

	@Override
	ConnectionFactory freshDatabase() {
		this.url = ((DriverManagerDataSource) MariaDbServer.freshDatabase()).getUrl()
			.replace("jdbc:", "r2dbc:")
			.replace("//", "//root@");
		this.pool = new ConnectionPool(ConnectionPoolConfiguration
			.builder(ConnectionFactories.get(this.url + "?sessionVariables=innodb_lock_wait_timeout=0"))
			.initialSize(0)
			.maxSize(10)
			.build());
		return this.pool;
	}

	@AfterEach
	void close() {
		this.pool.dispose();
	}

	@Override
	String platform() {
		return "mariadb";
	}

	@Test
	void transactionDoesNotGoOnAfterAClaimHasReconnected() {
		ConnectionFactory reconnecting = ConnectionFactories.get(this.url.replace("mariadb:", "mariadb:sequential:"));
		FencedR2dbcTransactionManager manager = new FencedR2dbcTransactionManager(reconnecting, new R2dbcFencingGuard(
				reconnecting, LockTables.DEFAULT, "memory", Duration.ofMinutes(1), Duration.ofDays(7)));
		DatabaseClient bank = DatabaseClient.create(reconnecting);
		DatabaseClient observer = DatabaseClient.create(this.pool);
		Mono<Void> disconnect = bank.sql("SELECT CONNECTION_ID()")
			.mapValue(Long.class)
			.one()
			.flatMap((id) -> observer.sql("KILL " + id).then());
		Mono<Void> audit = TransactionalOperator
			.create(manager, new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW))
			.transactional(bank.sql("SELECT 1").then());
		Mono<Void> transfer = bank.sql("UPDATE account SET balance = balance - 30")
			.then()
			.then(disconnect)
			.then(audit.onErrorComplete())
			.then(bank.sql("UPDATE account SET balance = balance + 30").then());
		try (LockTemplate locks = new LockTemplate(new MemoryLockBackend(), LongTtl.settings("app"))) {
			Throwable failure = catchThrowable(() -> new ReactiveLockTemplate(locks)
				.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS),
						(lease) -> TransactionalOperator.create(manager).transactional(transfer))
				.block(Duration.ofMinutes(1)));
			assertThat(observer.sql("SELECT balance FROM account").mapValue(Long.class).one().block()).isZero();
			assertThat(failure).isInstanceOf(UnexpectedRollbackException.class);
		}
	}

	@Test
	void otherDriverSharesTheRows() {
		R2dbcFencingGuard other = new R2dbcFencingGuard(ConnectionFactories.get(this.url.replace("mariadb", "mysql")),
				LockTables.DEFAULT, "memory", Duration.ofMinutes(1), Duration.ofDays(7));
		other.claim("ü", new FencingToken(2, "a"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> new R2dbcFencingGuard(this.pool, LockTables.DEFAULT, "memory", Duration.ofMinutes(1),
					Duration.ofDays(7))
				.claim("ü", new FencingToken(1, "b")));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> other.claim("ü", new FencingToken(2, "b")));
	}

}
