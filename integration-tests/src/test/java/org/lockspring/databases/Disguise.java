package org.lockspring.databases;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.aopalliance.intercept.MethodInterceptor;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Lets a real server behave like one that is not available to the tests. */
final class Disguise {

	private Disguise() {
	}

	/** Return a pool whose driver reports another version. */
	static HikariDataSource version(DataSource database, String version) {
		return pool(database, (call) -> {
			Object result = call.proceed();
			return (result instanceof DatabaseMetaData product) ? proxy(DatabaseMetaData.class, product,
					(asked) -> asked.getMethod().getName().equals("getDatabaseProductVersion") ? version
							: asked.proceed())
					: result;
		});
	}

	/** Return a pool whose transactions begin with a statement. */
	static HikariDataSource beginningWith(DataSource database, String sql) {
		return pool(database, (call) -> {
			Object result = call.proceed();
			if (call.getMethod().getName().equals("setAutoCommit") && call.getArguments()[0].equals(false)) {
				DatabaseFixture.on((Connection) call.getThis()).execute(sql);
			}
			return result;
		});
	}

	/**
	 * Return a pool whose transactions take their snapshot with any prepared statement.
	 */
	static HikariDataSource snapshotAtFirstStatement(DataSource database) {
		return pool(database, (call) -> {
			if (call.getMethod().getName().equals("prepareStatement")) {
				DatabaseFixture.on((Connection) call.getThis()).execute("SELECT * FROM account");
			}
			return call.proceed();
		});
	}

	/**
	 * Return a pool whose server refuses the statements for witnesses, so that a borrower
	 * has to repeat the claim.
	 */
	static HikariDataSource withoutWitnesses(DataSource database, MethodInterceptor connections) {
		return pool(database, (call) -> {
			if (call.getMethod().getName().equals("prepareStatement")
					&& Stream.of("SELECT 1 FROM lock_fence WHERE", "has_function_privilege('public'")
						.anyMatch(call.getArguments()[0].toString()::contains)) {
				throw new SQLException("The statement is not allowed", "42000");
			}
			return connections.invoke(call);
		});
	}

	/** Return a pool whose server refuses the statements that contain a pattern. */
	static HikariDataSource refusing(DataSource database, String pattern, SQLException refusal) {
		Predicate<String> refused = Pattern.compile(pattern, Pattern.DOTALL).asPredicate();
		MethodInterceptor filter = (call) -> {
			if (refused.test(Arrays.toString(call.getArguments()))) {
				throw refusal;
			}
			return call.proceed();
		};
		return pool(database, (call) -> call.getMethod().getName().equals("createStatement")
				? proxy(Statement.class, (Statement) call.proceed(), filter) : filter.invoke(call));
	}

	static HikariDataSource pool(DataSource database, MethodInterceptor connections) {
		HikariDataSource pool = new HikariDataSource();
		pool.setMinimumIdle(0);
		pool.setDataSource(new DelegatingDataSource(database) {

			@Override
			public Connection getConnection() throws SQLException {
				return proxy(Connection.class, super.getConnection(), connections);
			}

		});
		return pool;
	}

	private static <T> T proxy(Class<T> type, T target, MethodInterceptor interceptor) {
		ProxyFactory factory = new ProxyFactory(type, interceptor);
		factory.setTarget(target);
		return type.cast(factory.getProxy());
	}

}
