package org.lockspring.databases;

import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * {@code lock.tables.initialize=always} for a user who may change rows, but not the
 * schema.
 */
@Tag("slow")
class SchemaPermissionTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	abstract static class Contract {

		private final Engine engine;

		private final DriverManagerDataSource owner;

		private final DriverManagerDataSource restricted;

		Contract(Engine engine) {
			this.engine = engine;
			this.owner = engine.freshDatabase();
			String user = "user" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
			JdbcTemplate jdbc = new JdbcTemplate(this.owner);
			jdbc.execute("CREATE USER " + user);
			if (engine == Engine.POSTGRESQL) {
				jdbc.execute("REVOKE CREATE ON SCHEMA public FROM PUBLIC");
				jdbc.execute("ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO " + user);
			}
			else {
				jdbc.execute("GRANT SELECT, INSERT, UPDATE, DELETE ON * TO " + user);
			}
			this.restricted = new DriverManagerDataSource(this.owner.getUrl(), user, "");
		}

		@ParameterizedTest
		@ValueSource(strings = { "jdbc", "transaction" })
		void failedStartNamesTheDenial(String backend) {
			Throwable failure = catchThrowable(() -> new Instance(Instance.pool(this.restricted, 4), backend).close());
			assertThat(failure).isNotNull();
			String messages = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
				.map(Throwable::getMessage)
				.collect(Collectors.joining("\n"));
			assertThat(messages)
				.contains((this.engine == Engine.POSTGRESQL) ? "permission denied for schema" : "CREATE command denied")
				.doesNotContain("lock.tables.initialize=always");
		}

		@ParameterizedTest
		@ValueSource(strings = { "jdbc", "transaction" })
		void applicationStartsIfTheTablesExist(String backend) {
			new Instance(Instance.pool(this.owner, 4), backend).close();
			try (Instance instance = new Instance(Instance.pool(this.restricted, 4), backend)) {
				AtomicBoolean ran = new AtomicBoolean();
				instance.methods().once("key", () -> ran.set(true));
				assertThat(ran).isTrue();
			}
		}

	}

}
