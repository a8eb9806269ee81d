package org.lockspring.databases;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;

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
