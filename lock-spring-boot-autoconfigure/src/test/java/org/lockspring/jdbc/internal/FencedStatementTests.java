package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.internal.report.Reporter;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class FencedStatementTests {

	private static final String WRITE = "DELETE FROM item";

	private final AtomicInteger fenced = new AtomicInteger();

	@Test
	void statementOfTheLibraryIsNotFencedBehindOtherWrappers() {
		EmbeddedDatabase database = new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2)
			.generateUniqueName(true)
			.build();
		DataSource wrapped = wrap(DataSource.class, fence(wrap(DataSource.class, fence(database))));
		new JdbcTemplate(database).execute("CREATE TABLE item (id INT)");
		LockLease lease = mock(LockLease.class);
		given(lease.mode()).willReturn(LockMode.CORRECTNESS);
		try (CurrentLock.Scope scope = CurrentLock.bind(lease)) {
			new JdbcSession(wrapped, JdbcSession.database(wrapped, LockTables.DEFAULT)).update(WRITE, Map.of());
			assertThat(this.fenced).hasValue(0);
			new JdbcTemplate(wrap(DataSource.class, fence(database))).update(WRITE + " WHERE id = ?", 1);
			assertThat(this.fenced).hasValue(1);
		}
		finally {
			database.shutdown();
		}
	}

	private DataSource fence(DataSource target) {
		return new FencedDataSource(target, (manager) -> this.fenced.incrementAndGet(), new Reporter());
	}

	/** Wrap connections and statements, as a tracing library does. */
	private static <T> T wrap(Class<T> type, Object target) {
		ProxyFactory proxy = new ProxyFactory(type, (MethodInterceptor) (call) -> {
			Object result = call.proceed();
			Class<?> returned = call.getMethod().getReturnType();
			return (returned == Connection.class || returned == PreparedStatement.class) ? wrap(returned, result)
					: result;
		});
		proxy.setTarget(target);
		return type.cast(proxy.getProxy());
	}

}
