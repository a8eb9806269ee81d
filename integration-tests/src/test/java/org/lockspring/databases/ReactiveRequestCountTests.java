package org.lockspring.databases;

import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import reactor.core.publisher.Mono;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;

/** Counts the requests of an R2DBC transaction that reads a row and writes it back. */
@Tag("slow")
class ReactiveRequestCountTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL, "postgresql", "");
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL, "mysql", "?sslMode=DISABLED");
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB, "mariadb", "");
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private final String platform;

		private final String options;

		private Requests requests;

		private ReactiveInstance instance;

		Contract(Engine engine, String platform, String options) {
			super(engine);
			this.platform = platform;
			this.options = options;
		}

		@Override
		DriverManagerDataSource createDatabase() {
			return SqlServers.withTables(super.createDatabase(), this.platform, "fence");
		}

		@BeforeAll
		void startInstance() {
			this.requests = closeAtTheEnd(new Requests(this));
			this.instance = closeAtTheEnd(new ReactiveInstance(this.requests.database(), this.options, List.of()));
		}

		@ParameterizedTest(name = "{0}, {1} keys")
		@CsvSource(textBlock = """
				# shape,   keys, PostgreSQL, MySQL, MariaDB
				unlocked,  1,    4,  4,  4
				efficient, 1,    4,  4,  4
				correct,   1,    5,  19, 14
				correct,   5,    9,  67, 38
				named,     1,    5,  19, 14
				snapshot,  1,    9,  19, 14
				facade,    1,    9,  19, 14
				joining,   1,    8,  14, 12
				""")
		void job(String shape, int keys, int postgreSql, int mySql, int mariaDb) {
			Mono<Void> call = call(shape, IntStream.range(0, keys).mapToObj((i) -> newKey()).toList());
			assertThat(this.requests.of(5, (request) -> true, () -> call.block(ReactiveInstance.PATIENCE)))
				.hasSize(switch (this.engine) {
					case POSTGRESQL -> postgreSql;
					case MYSQL -> mySql;
					case MARIADB -> mariaDb;
				});
		}

		private Mono<Void> call(String shape, List<String> keys) {
			ReactiveInstance.Methods methods = this.instance.methods;
			Mono<Void> work = this.instance.deposit();
			return switch (shape) {
				case "unlocked" -> methods.unlocked(work);
				case "efficient" -> methods.efficient(keys, work);
				case "correct" -> methods.correct(keys, work);
				case "named" -> named(keys.get(0), work);
				case "snapshot" -> methods.snapshot(keys, work);
				case "facade" -> methods.facade(keys, methods.unlocked(work));
				case "joining" -> methods.unlocked(methods.correct(keys, work));
				default -> throw new IllegalArgumentException(shape);
			};
		}

		private Mono<Void> named(String key, Mono<Void> work) {
			DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
			definition.setName("deposit");
			TransactionalOperator transaction = TransactionalOperator
				.create(this.instance.get(ReactiveTransactionManager.class), definition);
			return this.instance.get(ReactiveLockTemplate.class)
				.execute(LockRequest.of(key).withMode(LockMode.CORRECTNESS).withTransaction("deposit"),
						(lease) -> transaction.transactional(work));
		}

	}

}
