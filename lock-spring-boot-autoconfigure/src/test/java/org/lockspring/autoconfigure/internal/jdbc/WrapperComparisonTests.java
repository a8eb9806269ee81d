package org.lockspring.autoconfigure.internal.jdbc;

import java.io.Serializable;
import java.lang.reflect.Array;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.testing.SqlServers;
import org.lockspring.testing.UsesServer;
import org.postgresql.PGConnection;
import org.postgresql.PGStatement;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingFunction;
import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Without a lock, each method of JDBC has the same outcome with the wrapper as without.
 */
@Tag("extended")
@UsesServer("h2")
class WrapperComparisonTests {

	private static final String QUERY = "SELECT 1";

	private static final List<Subject> SUBJECTS = List.of(new Subject(Connection.class, (connection) -> connection),
			new Subject(Statement.class, Connection::createStatement),
			new Subject(PreparedStatement.class, (connection) -> connection.prepareStatement(QUERY)),
			new Subject(CallableStatement.class, (connection) -> connection.prepareCall(QUERY)),
			new Subject(ResultSet.class, (connection) -> connection.createStatement().executeQuery(QUERY)),
			new Subject(DatabaseMetaData.class, Connection::getMetaData));

	private final String url = SqlServers.freshDatabase("h2").getUrl();

	private final DataSourceFencing fencing = new DataSourceFencing(new DefaultListableBeanFactory(),
			new StandardEnvironment());

	/** The layers are listed from the inside out, and a star marks a bean. */
	@ParameterizedTest
	@CsvSource({ "driver*", "pool*", "pool* aware", "pool* aware*", "pool aware*", "pool* lazy", "pool* lazy*",
			"pool lazy* aware", "pool* lazy* aware", "pool* single", "pool* single*", "pool* delegating",
			"pool* delegating*", "pool* router", "pool* router* lazy" })
	void everyMethodHasItsOutcome(String layers) {
		Map<String, String> bare = outcomes(layers, UnaryOperator.identity());
		Map<String, String> wrapped = outcomes(layers, this::asBean);
		assertThat(bare.keySet()
			.stream()
			.filter((call) -> !bare.get(call).equals(wrapped.get(call)))
			.map((call) -> "%n%s: %s, but with the wrapper %s".formatted(call, bare.get(call), wrapped.get(call))))
			.isEmpty();
	}

	@Test
	@UsesServer("postgresql")
	void connectionWithoutAPoolCanBeCastToTheInterfacesOfItsDriver() throws SQLException {
		try (Connection connection = asBean(SqlServers.freshDatabase("postgresql")).getConnection();
				Statement statement = connection.createStatement()) {
			assertThat(((PGConnection) connection).getBackendPID()).isPositive();
			assertThat(((PGStatement) statement).getPrepareThreshold()).isPositive();
		}
	}

	private DataSource asBean(DataSource dataSource) {
		return (DataSource) this.fencing.postProcessAfterInitialization(dataSource, "dataSource");
	}

	private Map<String, String> outcomes(String layers, UnaryOperator<DataSource> bean) {
		Map<String, String> outcomes = new TreeMap<>();
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(this.url);
			pool.setMinimumIdle(1);
			DataSource dataSource = pool;
			for (String layer : layers.split(" ", -1)) {
				DataSource plain = layer(layer.replace("*", ""), dataSource, this.url);
				dataSource = layer.endsWith("*") ? bean.apply(plain) : plain;
			}
			for (Subject subject : SUBJECTS) {
				// Spring's proxies return statements and results unchanged
				for (Method method : subject.methods(layers.equals("pool*"))) {
					for (State state : State.values()) {
						outcomes.put(
								"%s %s.%s%s".formatted(state, subject.type().getSimpleName(), method.getName(),
										Arrays.toString(method.getParameterTypes())),
								outcome(dataSource, subject, method, state));
					}
				}
			}
		}
		return outcomes;
	}

	private static DataSource layer(String name, DataSource target, String url) {
		return switch (name) {
			case "pool" -> target;
			case "driver" -> new DriverManagerDataSource(url);
			case "aware" -> new TransactionAwareDataSourceProxy(target);
			case "lazy" -> new LazyConnectionDataSourceProxy(target);
			case "delegating" -> new DelegatingDataSource(target);
			case "single" -> new Single(target);
			case "router" -> new Router(target);
			default -> throw new IllegalArgumentException(name);
		};
	}

	private static String outcome(DataSource dataSource, Subject subject, Method method, State state) {
		List<String> events = new ArrayList<>();
		Runnable work = () -> {
			Connection connection = DataSourceUtils.getConnection(dataSource);
			try {
				Object receiver = subject.creation().apply(connection);
				if (state == State.CLOSED && receiver instanceof AutoCloseable closeable) {
					closeable.close();
				}
				else if (state == State.CONNECTION_CLOSED) {
					connection.close();
				}
				events.add(attempt(() -> describe(method.invoke(receiver, arguments(method, subject, receiver)), method,
						connection, dataSource)));
				events
					.add(attempt(() -> connection.isClosed() ? "closed" : "auto-commit " + connection.getAutoCommit()));
			}
			catch (Exception ex) {
				throw new IllegalStateException(ex);
			}
			finally {
				DataSourceUtils.releaseConnection(connection, dataSource);
			}
		};
		events.add(attempt(() -> {
			if (state == State.IN_TRANSACTION) {
				new TransactionTemplate(new JdbcTransactionManager(dataSource))
					.executeWithoutResult((status) -> work.run());
			}
			else {
				work.run();
			}
			return "ended";
		}));
		if (dataSource instanceof Single single) {
			single.resetConnection();
		}
		return events.toString();
	}

	private static String attempt(ThrowingSupplier<String> call) {
		try {
			return call.getWithException();
		}
		catch (Exception ex) {
			Throwable thrown = (ex instanceof InvocationTargetException) ? ex.getCause() : ex;
			return thrown.getClass().getName() + ((thrown instanceof SQLException sql) ? " " + sql.getSQLState() : "");
		}
	}

	private static Object[] arguments(Method method, Subject subject, Object receiver) {
		return Stream.of(method.getParameterTypes()).map((type) -> {
			if (type == String.class) {
				return QUERY;
			}
			if (type == int.class) {
				return 1;
			}
			if (type == Class.class) {
				return subject.type();
			}
			if (type == Executor.class) {
				return (Executor) Runnable::run;
			}
			return method.getName().equals("equals") ? receiver : Array.get(Array.newInstance(type, 1), 0);
		}).toArray();
	}

	private static String describe(Object result, Method method, Connection connection, DataSource dataSource) {
		if (result == null || result instanceof String || ClassUtils.isPrimitiveWrapper(result.getClass())) {
			return String.valueOf(result);
		}
		// The connections of a result and of the metadata lead past the wrapper
		if (result instanceof Connection found && method.getName().equals("getConnection")
				&& method.getDeclaringClass() != DatabaseMetaData.class) {
			// These decide whether Spring closes the connection of a statement
			return "same %s, transactional %s".formatted(DataSourceUtils.getTargetConnection(connection).equals(found),
					DataSourceUtils.isConnectionTransactional(found, dataSource));
		}
		return Stream.of(ClassUtils.getAllInterfaces(result))
			.filter((type) -> Modifier.isPublic(type.getModifiers()) && type != Serializable.class)
			.flatMap(WrapperComparisonTests::withSupertypes)
			.map(Class::getName)
			.distinct()
			.sorted()
			.toList()
			.toString();
	}

	private static Stream<Class<?>> withSupertypes(Class<?> type) {
		return Stream.concat(Stream.of(type),
				Stream.of(type.getInterfaces()).flatMap(WrapperComparisonTests::withSupertypes));
	}

	private enum State {

		OPEN, IN_TRANSACTION, CLOSED, CONNECTION_CLOSED

	}

	private record Subject(Class<?> type, ThrowingFunction<Connection, Object> creation) {

		List<Method> methods(boolean all) {
			Method equals = ClassUtils.getMethod(Object.class, "equals", Object.class);
			return Stream.concat(Stream.of(this.type.getMethods()), Stream.of(equals))
				.filter((method) -> all || this.type == Connection.class
						|| method.getName().matches("execute.*|close|getConnection|getStatement|unwrap|equals"))
				.sorted(Comparator.comparing(Method::toString))
				.toList();
		}

	}

	/** Takes its connection from the layer beneath. */
	static class Single extends SingleConnectionDataSource {

		private final DataSource source;

		Single(DataSource source) {
			super("unused", false);
			this.source = source;
		}

		@Override
		protected Connection getConnectionFromDriver(String username, String password) throws SQLException {
			return this.source.getConnection();
		}

	}

	static class Router extends AbstractRoutingDataSource {

		Router(DataSource target) {
			setTargetDataSources(Map.of("tenant", target));
			initialize();
		}

		@Override
		protected Object determineCurrentLookupKey() {
			return "tenant";
		}

	}

}
