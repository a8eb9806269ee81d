package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLSyntaxErrorException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.lockspring.backend.LockAttempt;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/** The failures of the statement that acquires several locks. */
abstract class GroupStatementContract extends JdbcBulkContract {

	@Test
	void attemptsWhoseAnswerIsLostCanBeWithdrawn() {
		restart(intercepting((prepare) -> proxy(prepare.proceed(), (call) -> {
			Object result = call.proceed();
			if (call.getMethod().getName().startsWith("execute")) {
				throw new SQLNonTransientConnectionException("lost", "08006");
			}
			return result;
		})), Duration.ofSeconds(30));
		List<LockAttempt> attempts = attempts("k", 3);
		assertWithdrawn(attempts, bulk().acquireAll(attempts));
	}

	@Test
	void statementThatAFilterRefusesIsNotSentAgain() {
		AtomicInteger refusals = new AtomicInteger();
		restart(intercepting((prepare) -> {
			refusals.incrementAndGet();
			throw new SQLSyntaxErrorException("not understood", "42000");
		}), Duration.ofSeconds(30));
		assertThat(granted(attempts("a", 3))).hasSize(3);
		assertThat(granted(attempts("b", 3))).hasSize(3);
		assertThat(refusals).hasValue(1);
	}

	/** The backend would repeat the victim of a deadlock, so only the driver shows it. */
	@Test
	@Override
	void overlappingRequestsGrantEachKeyOnce() {
		List<String> states = new CopyOnWriteArrayList<>();
		restart(intercepting((prepare) -> proxy(prepare.proceed(), (call) -> {
			try {
				return call.proceed();
			}
			catch (SQLException ex) {
				states.add(ex.getSQLState());
				throw ex;
			}
		})), Duration.ofSeconds(30));
		sendOverlappingRequests();
		assertThat(states).doesNotContain("40001", "40P01");
	}

	/** Intercept the preparation of an insert of several rows. */
	private DataSource intercepting(MethodInterceptor insert) {
		return new DelegatingDataSource(this.pool) {

			@Override
			public Connection getConnection() throws SQLException {
				return (Connection) proxy(super.getConnection(),
						(call) -> (call.getMethod().getName().equals("prepareStatement")
								&& call.getArguments()[0].toString().contains("?), (?, ?, ")) ? insert.invoke(call)
										: call.proceed());
			}

		};
	}

	private static Object proxy(Object target, MethodInterceptor interceptor) {
		ProxyFactory factory = new ProxyFactory(target);
		factory.addAdvice(interceptor);
		return factory.getProxy();
	}

}
