package org.lockspring.faults.workload;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import org.jspecify.annotations.Nullable;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.r2dbc.FencedR2dbcTransactionManager;
import org.lockspring.r2dbc.R2dbcFencingGuard;
import org.lockspring.sql.LockTables;
import org.springframework.boot.jdbc.autoconfigure.DataSourceProperties;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Mono;

/**
 * A counter in the database that reactive transactions change.
 */
@Component
public class Reactive implements Workload {

	private static final Duration CLAIM_TIMEOUT = Duration.ofSeconds(10);

	private final @Nullable Connected connected;

	/**
	 * Create a workload, and connect: loading the driver takes too long for a run.
	 * @param properties where the counter is
	 * @param backends where the tokens come from. Locks that belong to transactions have
	 * no backend, and this workload does not run with them
	 */
	public Reactive(DataSourceProperties properties, LockBackends backends) {
		LockBackend origin = backends.correctness();
		this.connected = (origin != null) ? connect(properties, origin.name()) : null;
	}

	private static Connected connect(DataSourceProperties properties, String origin) {
		String url = properties.determineUrl().replaceFirst("jdbc", "r2dbc").replace(":mariadb:", ":mysql:");
		ConnectionFactory connections = ConnectionFactories.get(ConnectionFactoryOptions.parse(url)
			.mutate()
			.option(ConnectionFactoryOptions.USER, properties.determineUsername())
			.option(ConnectionFactoryOptions.PASSWORD, Objects.requireNonNullElse(properties.determinePassword(), ""))
			.build());
		DatabaseClient database = DatabaseClient.create(connections);
		// The database may be starting too
		database.sql("SELECT 1").fetch().one().onErrorComplete().block();
		return new Connected(database, TransactionalOperator.create(new FencedR2dbcTransactionManager(connections,
				new R2dbcFencingGuard(connections, LockTables.DEFAULT, origin, CLAIM_TIMEOUT, Duration.ofDays(7)))));
	}

	@Override
	public String name() {
		return "reactive";
	}

	@Override
	public List<String> locks(int thread, Random random) {
		return List.of("reactive");
	}

	@Override
	public void run(List<String> keys, Holding holding, Step step) {
		String key = keys.get(0);
		Long token = Objects.requireNonNull(holding.token(key));
		Connected connected = Objects.requireNonNull(this.connected);
		DatabaseClient database = connected.database();
		Mono<Void> increment = database.sql("SELECT value FROM resource WHERE name = :name")
			.bind("name", key)
			.mapValue(Long.class)
			.one()
			.delayElement(Duration.ofMillis(step.pace().millis(step.random())))
			.flatMap((value) -> database.sql("UPDATE resource SET value = :value WHERE name = :name")
				.bind("value", value + 1)
				.bind("name", key)
				.then()
				.then(database
					.sql("INSERT INTO accepted (name, operation, token, was, became) "
							+ "VALUES (:name, :operation, :token, :was, :became)")
					.bind("name", key)
					.bind("operation", step.operation())
					.bind("token", token)
					.bind("was", value)
					.bind("became", value + 1)
					.then()));
		connected.transaction().transactional(increment).block();
	}

	@Override
	public boolean isTransactional() {
		return true;
	}

	private record Connected(DatabaseClient database, TransactionalOperator transaction) {

	}

}
