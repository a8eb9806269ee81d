package org.lockspring.databases;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import com.zaxxer.hikari.pool.ProxyDatabaseMetaData;
import com.zaxxer.hikari.pool.ProxyResultSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.internal.ConnectionWrapper;
import org.lockspring.jdbc.internal.FencedConnection;
import org.lockspring.testing.UsesServer;

import org.springframework.jdbc.datasource.DataSourceUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * On InnoDB, a transaction that may have lost its claim repeats it before the commit.
 */
@Tag("slow")
class UndoneClaimTests {

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

		@Test
		void sessionThatHasBecomeReadOnlyIsAskedAgain() throws SQLException {
			try (Instance single = new Instance(Instance.pool(this.database, 1), "memory")) {
				assertThat(isReadOnly(single)).isFalse();
				single.jdbc().execute("SET SESSION TRANSACTION READ ONLY");
				assertThat(isReadOnly(single)).isTrue();
			}
		}

		private static boolean isReadOnly(Instance instance) throws SQLException {
			try (Connection connection = instance.jdbc().getDataSource().getConnection()) {
				return FencedConnection.isReadOnly(connection);
			}
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	interface Use {

		void of(Connection connection) throws SQLException;

	}

	abstract static class Contract extends DatabaseFixture {

		private Instance instance;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplication() {
			this.observer.execute("CREATE PROCEDURE give_up() ROLLBACK");
			this.instance = closeAtTheEnd(new Instance(Instance.pool(this.database, 4), "memory"));
		}

		Stream<Named<Use>> waysToEndATransaction() {
			return Stream.of(sql("COMMIT"), sql("ROLLBACK"), sql("/*! ROLLBACK */"), sql("CALL give_up()"),
					sql("DROP TABLE IF EXISTS absent"), Named.of("the connection", Connection::rollback),
					Named.of("the driver's connection", (connection) -> connection.unwrap(Connection.class).rollback()),
					Named.of("the metadata", (connection) -> connection.getMetaData().getConnection().rollback()),
					withStatement("a batch", (statement) -> {
						statement.addBatch("ROLLBACK");
						statement.executeBatch();
					}),
					withStatement("the driver's statement",
							(statement) -> statement.unwrap(Statement.class).execute("ROLLBACK")),
					withStatement("a result set", (statement) -> {
						try (ResultSet rows = statement.executeQuery("SELECT 1")) {
							rows.getStatement().execute("ROLLBACK");
						}
					}), withStatement("the driver's result set", (statement) -> {
						try (ResultSet rows = statement.executeQuery("SELECT 1")) {
							rows.unwrap(ResultSet.class).getStatement().execute("ROLLBACK");
						}
					}));
		}

		@ParameterizedTest
		@MethodSource("waysToEndATransaction")
		void writeAfterANewerHolderIsRefused(Use ending) {
			String key = newKey();
			this.instance.methods().now(key, Methods.NOTHING);
			AtomicBoolean overtaken = new AtomicBoolean();
			// The outcome is unknown after SQL that may have written and committed
			Throwable refusal = catchThrowable(() -> this.instance.methods().now(key, () -> {
				Connection connection = DataSourceUtils.getConnection(this.instance.jdbc().getDataSource());
				assertThatNoException().isThrownBy(() -> ending.of(connection));
				overtaken.set(claimAsANewerHolder(key));
				this.instance.add(1, 10);
			}));
			assertThat((refusal instanceof LockOutcomeUnknownException) ? refusal.getCause() : refusal)
				.isInstanceOf(StaleFencingTokenException.class);
			assertThat(overtaken).isTrue();
			assertThat(this.instance.balance(1)).isZero();
		}

		@Test
		void codeWithoutALockGetsThePoolsMetadataAndResults() throws SQLException {
			try (Connection connection = this.instance.jdbc().getDataSource().getConnection();
					Statement statement = connection.createStatement()) {
				assertThat(connection.isWrapperFor(ConnectionWrapper.class)).isTrue();
				assertThat(statement.executeQuery("SELECT 1")).isInstanceOf(ProxyResultSet.class);
				assertThat(connection.getMetaData()).isInstanceOf(ProxyDatabaseMetaData.class);
			}
		}

		private boolean claimAsANewerHolder(String key) {
			return CompletableFuture
				.supplyAsync(() -> this.observer.update("UPDATE lock_fence SET token = token * 2 WHERE resource LIKE ?",
						"%" + key + "%"))
				.join() > 0;
		}

		private static Named<Use> sql(String sql) {
			return withStatement(sql, (statement) -> statement.execute(sql));
		}

		private static Named<Use> withStatement(String name, StatementUse use) {
			return Named.of(name, (connection) -> {
				try (Statement statement = connection.createStatement()) {
					use.of(statement);
				}
			});
		}

		private interface StatementUse {

			void of(Statement statement) throws SQLException;

		}

	}

}
