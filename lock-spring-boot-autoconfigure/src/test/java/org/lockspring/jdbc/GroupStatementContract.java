package org.lockspring.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLSyntaxErrorException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.StoredLock;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The failures of the statement that acquires several locks, and of their release. */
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

	@Test
	void sectionReleasesItsLocksInGroupsEvenIfItsThreadIsInterrupted() {
		inSection(LockMode.EFFICIENCY, 40, () -> {
			requests();
			Thread.currentThread().interrupt();
		});
		assertThat(Thread.interrupted()).isTrue();
		assertThat(requests()).isEqualTo(releasesTogether() ? 2 : 40);
		assertThat(backend().findAll("app:", 100)).isEmpty();
	}

	@Test
	void lostLockIsReportedAndTheOthersAreReleased() {
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> inSection(LockMode.CORRECTNESS, 3,
					() -> new JdbcTemplate(this.pool)
						.update("UPDATE lock_entry SET owner = 'rival' WHERE name = 'app:{k1}'")))
			.withMessageContaining("k1");
		assertThat(backend().findAll("app:", 100)).extracting(StoredLock::owner).containsExactly("rival");
	}

	@Test
	void blockedRowDelaysNeitherTheCallerNorTheOtherLocks() throws SQLException {
		try (LockTemplate template = template();
				Connection blocker = this.pool.getConnection();
				Statement statement = blocker.createStatement()) {
			blocker.setAutoCommit(false);
			template.executeAll(requests(LockMode.EFFICIENCY, 3),
					(lease) -> statement.execute("SELECT token FROM lock_entry WHERE name = 'app:{k1}' FOR UPDATE"));
			assertThat(backend().findAll("app:", 100)).extracting(StoredLock::name).containsExactly("app:{k1}");
			blocker.rollback();
			await().until(() -> backend().findAll("app:", 100).isEmpty());
		}
	}

	@Test
	void locksAreReleasedAfterAnOutage() {
		AtomicBoolean down = new AtomicBoolean();
		AtomicInteger failures = new AtomicInteger();
		Thread caller = Thread.currentThread();
		restart(new DelegatingDataSource(this.pool) {

			@Override
			public Connection getConnection() throws SQLException {
				if (down.get()) {
					failures.addAndGet(Thread.currentThread().equals(caller) ? 1 : 0);
					throw new SQLNonTransientConnectionException("down", "08001");
				}
				return super.getConnection();
			}

		}, Duration.ofSeconds(30));
		try (LockTemplate template = template()) {
			template.executeAll(requests(LockMode.EFFICIENCY, 40), (lease) -> down.getAndSet(true));
			assertThat(failures).hasValue(releasesTogether() ? 1 : 40);
			down.set(false);
			await().until(() -> backend().findAll("app:", 100).isEmpty());
		}
	}

	boolean releasesTogether() {
		return true;
	}

	private void inSection(LockMode mode, int keys, Runnable work) {
		try (LockTemplate template = template()) {
			template.executeAll(requests(mode, keys), (lease) -> {
				work.run();
				return true;
			});
		}
	}

	private LockTemplate template() {
		return new LockTemplate(backend(), LongTtl.settings("app"));
	}

	private static List<LockRequest> requests(LockMode mode, int keys) {
		return IntStream.range(0, keys).mapToObj((i) -> LockRequest.of("k" + i).withMode(mode)).toList();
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
