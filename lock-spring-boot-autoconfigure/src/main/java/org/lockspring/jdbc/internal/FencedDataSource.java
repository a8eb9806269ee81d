package org.lockspring.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.lockspring.LockLease;
import org.lockspring.internal.report.Reporter;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.util.ReflectionUtils;

/**
 * Fences auto-commit statements. Under a CORRECTNESS lock, each {@code INSERT},
 * {@code UPDATE}, {@code DELETE}, {@code MERGE} and {@code REPLACE}, and each batch with
 * one, runs in a fenced transaction on its own connection. Queries, DDL and procedure
 * calls are not fenced. A write in a transaction that no fenced manager has begun is
 * reported as a mistake, and so is an auto-commit query on a replica.
 *
 * @since 0.1.0
 */
public final class FencedDataSource extends DelegatingDataSource implements InfrastructureProxy, BeanFactoryAware {

	private final Consumer<ConfigurableTransactionManager> fence;

	private final Reporter reporter;

	private BiConsumer<LockLease, Connection> reads = (lease, connection) -> {
	};

	/**
	 * Create a wrapper.
	 * @param target the guarded data source
	 * @param fence fences the transactions of a manager
	 */
	public FencedDataSource(DataSource target, Consumer<ConfigurableTransactionManager> fence, Reporter reporter) {
		super(target);
		this.reporter = reporter;
		this.fence = fence;
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.reads = new ReplicaReads(beanFactory, this.reporter)::check;
	}

	@Override
	public DataSource getWrappedObject() {
		return obtainTargetDataSource();
	}

	@Override
	public Connection getConnection() throws SQLException {
		return wrap(super.getConnection());
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		return wrap(super.getConnection(username, password));
	}

	private Connection wrap(Connection connection) {
		return (Connection) proxy(ConnectionProxy.class, (proxy, method, args) -> {
			if (method.getName().equals("getTargetConnection")) {
				return connection;
			}
			Object result = AopUtils.invokeJoinpointUsingReflection(connection, method, args);
			return !(result instanceof Statement statement) ? result
					: proxy(method.getReturnType(),
							new FencedStatement(statement, (Connection) proxy, args,
									new StatementTransaction(getWrappedObject(), connection, this.fence), this.reporter,
									(lease) -> this.reads.accept(lease, connection)));
		});
	}

	private static Object proxy(Class<?> type, InvocationHandler handler) {
		return Proxy.newProxyInstance(FencedDataSource.class.getClassLoader(), new Class<?>[] { type },
				new Identical(handler));
	}

	/** Unwrap a statement that this class has wrapped; return any other unchanged. */
	static Statement targetOf(Statement statement) {
		return (Proxy.isProxyClass(statement.getClass())
				&& Proxy.getInvocationHandler(statement) instanceof Identical ours
				&& ours.handler() instanceof FencedStatement fenced) ? fenced.target() : statement;
	}

	/** Spring and Hibernate find connections and statements by identity. */
	private record Identical(InvocationHandler handler) implements InvocationHandler {

		@Override
		@SuppressWarnings("ReferenceEquality")
		public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
			return ReflectionUtils.isEqualsMethod(method) ? (Object) (proxy == args[0])
					: this.handler.invoke(proxy, method, args);
		}

	}

}
