package org.lockspring.databases;

import java.sql.Connection;
import java.util.List;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.LockLostException;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DataSourceUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/** The {@code transaction} backend checks its rows only if they may have been lost. */
@Tag("slow")
class RowLockCheckTests {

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

	abstract static class Contract extends DatabaseFixture {

		private Requests requests;

		private Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplication() {
			this.requests = closeAtTheEnd(new Requests(this));
			this.instance = closeAtTheEnd(new Instance(Instance.pool(this.requests.database(), 4), "transaction"));
		}

		@Test
		void plainWorkNeedsNoCheck() {
			String from = newKey();
			String to = newKey();
			List<String> checks = this.requests.of(3, (request) -> request.contains("SELECT token FROM lock_entry"),
					() -> this.instance.methods().waitingForBoth(from, to, () -> this.instance.increment(1)));
			assertThat(checks).isEmpty();
			assertThat(this.instance.balance(1)).isEqualTo(3);
		}

		@ParameterizedTest
		@ValueSource(strings = { "sql", "connection", "driver" })
		void rollbackIsNoticedEvenIfTheLockIsAcquiredAgain(String way) {
			String key = newKey();
			Methods methods = this.instance.methods();
			assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.instance.inTransaction(() -> {
				methods.now(key, () -> this.instance.add(1, -10));
				rollBack(way);
				methods.now(key, () -> this.instance.add(2, 10));
			}));
			assertThat(this.instance.balance(2)).isZero();
		}

		private void rollBack(String way) {
			Connection connection = DataSourceUtils.getConnection(this.instance.jdbc().getDataSource());
			assertThatNoException().isThrownBy(() -> {
				switch (way) {
					case "sql" -> this.instance.jdbc().execute("ROLLBACK");
					case "connection" -> connection.rollback();
					default -> connection.unwrap(Connection.class).rollback();
				}
			});
		}

	}

}
