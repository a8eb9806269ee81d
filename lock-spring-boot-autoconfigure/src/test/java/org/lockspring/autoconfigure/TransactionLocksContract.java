package org.lockspring.autoconfigure;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.Repetitions;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Locks that belong to the transactions of an ordinary application, on every database.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class TransactionLocksContract {

	private static final LockRequest REQUEST = LockRequest.of("account:1").withMode(LockMode.CORRECTNESS);

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	private final List<HikariDataSource> pools = new ArrayList<>();

	private DataSource database;

	private Accounts accounts;

	private LockTemplate locks;

	private JdbcTemplate jdbc;

	private TransactionTemplate transaction;

	/** Create an empty database without a pool. */
	abstract DataSource freshDatabase();

	/**
	 * Return whether the database ends a transaction at a deadlock, and lets it go on.
	 */
	abstract boolean continuesAfterDeadlock();

	/** Return the isolation level at which a transaction reads data of one moment. */
	int isolationWithSnapshot() {
		return TransactionDefinition.ISOLATION_REPEATABLE_READ;
	}

	/** Return whether the token of a caller that has waited is newer than the wait. */
	boolean readsClockAfterWait() {
		return true;
	}

	@BeforeAll
	void start() {
		this.database = freshDatabase();
		ConfigurableApplicationContext context = startInstance();
		this.accounts = context.getBean(Accounts.class);
		this.locks = context.getBean(LockTemplate.class);
		this.jdbc = context.getBean(JdbcTemplate.class);
		this.transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
		this.jdbc.execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT NOT NULL)");
	}

	@BeforeEach
	void createAccounts() {
		this.jdbc.update("DELETE FROM account");
		this.jdbc.update("INSERT INTO account VALUES (1, 0), (2, 0)");
	}

	private ConfigurableApplicationContext startInstance(String... properties) {
		HikariDataSource pool = new HikariDataSource();
		pool.setDataSource(this.database);
		this.pools.add(pool);
		ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.initializers((created) -> created.getBeanFactory().registerSingleton("database", pool))
			.properties("lock.correctness.backend=transaction", "lock.efficiency.backend=memory",
					"lock.tables.initialize=always", "spring.main.banner-mode=off", "lock.namespace=bank",
					"spring.data.redis.port=1", "spring.jpa.hibernate.ddl-auto=none")
			.properties(properties)
			.run();
		this.instances.add(context);
		return context;
	}

	@AfterEach
	void nothingIsLeftBehind() {
		assertThat(CurrentLock.leases()).isEmpty();
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
		this.pools.forEach((pool) -> await()
			.untilAsserted(() -> assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero()));
	}

	@AfterAll
	void stop() {
		this.threads.shutdownNow();
		this.instances.forEach(ConfigurableApplicationContext::close);
		this.pools.forEach(HikariDataSource::close);
	}

	/** Hold the lock on another thread until the returned latch is released. */
	private CountDownLatch holdElsewhere() throws InterruptedException {
		CountDownLatch held = new CountDownLatch(1);
		CountDownLatch end = new CountDownLatch(1);
		this.threads.submit(() -> this.locks.execute(REQUEST, (lease) -> {
			held.countDown();
			return end.await(30, TimeUnit.SECONDS);
		}));
		assertThat(held.await(10, TimeUnit.SECONDS)).isTrue();
		return end;
	}

	private int balance(int id) {
		return Objects
			.requireNonNull(this.jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, id));
	}

	@Test
	void methodWritesInTheTransactionThatHasTheLock() {
		long first = this.accounts.deposit(1, 10);
		assertThat(this.accounts.deposit(1, 10)).isGreaterThan(first);
		assertThat(balance(1)).isEqualTo(20);
	}

	@Test
	void busyLockKeepsTheMethodFromRunning() throws Exception {
		CountDownLatch end = holdElsewhere();
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.accounts.deposit(1, 10))
			.withMessageContainingAll("'account:1'", "deposit", "held elsewhere");
		assertThat(this.accounts.depositUnlessBusy(1, 10)).isNull();
		assertThat(this.locks.tryExecute(REQUEST, (lease) -> "ran")).isEmpty();
		assertThat(this.accounts.deposit(2, 5)).isPositive();
		end.countDown();
		assertThat(this.accounts.depositPatiently(1, 10)).isPositive();
		assertThat(List.of(balance(1), balance(2))).containsExactly(10, 5);
	}

	@Test
	void busyLockHasItsMessageAndIsNeverCalledFree() throws Exception {
		CountDownLatch end = holdElsewhere();
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.locks.execute(REQUEST.withBusyMessage("account.busy"), (lease) -> "ran"))
			.satisfies((ex) -> assertThat(ex.getBusyMessage()).isEqualTo("account.busy"));
		assertThatExceptionOfType(UnsupportedOperationException.class)
			.isThrownBy(() -> this.locks.isLocked("account:1"))
			.withMessageContaining("availablePermits");
		end.countDown();
	}

	@Test
	void busyLockKeepsNoLockOfAStoreForItsMinHold() throws Exception {
		LockRequest job = LockRequest.of("job").withTtl(LongTtl.VALUE).withMinHold(LongTtl.VALUE);
		CountDownLatch end = holdElsewhere();
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.locks.executeAll(List.of(job, REQUEST), (lease) -> "ran"))
			.satisfies((ex) -> assertThat(ex.getKey()).isEqualTo("account:1"));
		assertThat(this.locks.findHolder("job")).isEmpty();
		end.countDown();
		this.locks.executeAll(List.of(job, REQUEST.withWaitTime(Duration.ofSeconds(50))), (lease) -> "ran");
		assertThat(this.locks.findHolder("job")).isPresent();
	}

	@Test
	void metricsCountHoldersAndCallersWithoutTheLock() throws Exception {
		LockRequest request = REQUEST.withName("measured");
		CountDownLatch end = holdElsewhere();
		assertThat(this.locks.tryExecute(request, (lease) -> "ran")).isEmpty();
		end.countDown();
		this.locks.execute(request.withWaitTime(Duration.ofSeconds(10)), (lease) -> "ran");
		assertThat(count("lock.acquire", "busy")).isOne();
		assertThat(count("lock.acquire", "acquired")).isOne();
		assertThat(count("lock.hold", "released")).isOne();
	}

	private long count(String meter, String outcome) {
		return this.instances.get(0)
			.getBean(MeterRegistry.class)
			.get(meter)
			.tags("name", "measured", "mode", "correctness", "backend", "transaction", "outcome", outcome)
			.timer()
			.count();
	}

	@Test
	void callerWaitsUntilTheHolderCommits() throws Exception {
		CountDownLatch end = holdElsewhere();
		Future<Long> waiting = this.threads.submit(() -> this.accounts.depositPatiently(1, 10));
		await().during(Duration.ofMillis(300)).until(() -> !waiting.isDone());
		// Tokens follow the clock. A holder that got the lock now could roll back its own
		long now = this.accounts.deposit(2, 5);
		end.countDown();
		assertThat(waiting.get(10, TimeUnit.SECONDS)).isGreaterThan(readsClockAfterWait() ? now : 0);
	}

	/** Return whether the database counts the wait anew for each holder. */
	boolean waitsForEachHolder() {
		return false;
	}

	@Test
	void waitTimeIsForAllHoldersTogether() throws Exception {
		ExecutorService callers = Executors.newFixedThreadPool(8);
		LockRequest request = REQUEST.withWaitTime(Duration.ofSeconds(1));
		try {
			List<Callable<Boolean>> holders = Collections.nCopies(8, () -> this.locks.tryExecute(request, (lease) -> {
				Thread.sleep(600);
				return "done";
			}).isPresent());
			long obtained = 0;
			for (Future<Boolean> holder : callers.invokeAll(holders)) {
				obtained += holder.get(10, TimeUnit.SECONDS) ? 1 : 0;
			}
			assertThat(obtained).isBetween(1L, waitsForEachHolder() ? 8L : 4L);
		}
		finally {
			callers.shutdown();
		}
	}

	/** Each method reads a balance and writes it back, which loses updates if two run. */
	@ParameterizedTest
	@EnumSource(value = Isolation.class, names = "READ_UNCOMMITTED", mode = EnumSource.Mode.EXCLUDE)
	void twoInstancesLoseNoUpdate(Isolation isolation) throws Exception {
		if (this.instances.size() == 1) {
			startInstance();
		}
		List<Accounts> both = this.instances.stream().map((instance) -> instance.getBean(Accounts.class)).toList();
		List<Callable<Integer>> deposits = new ArrayList<>();
		for (int i = 0; i < Repetitions.count(30, 200); i++) {
			Accounts instance = both.get(i % 2);
			deposits.add(() -> switch (isolation) {
				case REPEATABLE_READ -> instance.depositRepeatably();
				case SERIALIZABLE -> instance.depositSerially();
				default -> instance.depositCommitted();
			});
		}
		ExecutorService callers = Executors.newFixedThreadPool(8);
		try {
			for (Future<Integer> deposit : callers.invokeAll(deposits)) {
				deposit.get(60, TimeUnit.SECONDS);
			}
		}
		finally {
			callers.shutdown();
		}
		assertThat(balance(1)).isEqualTo(deposits.size());
	}

	@Test
	void severalLocksDoNotBlockEachOther() throws Exception {
		CyclicBarrier start = new CyclicBarrier(2);
		List<Future<?>> transfers = new ArrayList<>();
		for (int from : List.of(1, 2)) {
			transfers.add(this.threads.submit(() -> {
				start.await(10, TimeUnit.SECONDS);
				for (int i = 0; i < 50; i++) {
					this.accounts.transfer(from, 3 - from, 1);
				}
				return null;
			}));
		}
		for (Future<?> transfer : transfers) {
			transfer.get(2, TimeUnit.MINUTES);
		}
		assertThat(List.of(balance(1), balance(2))).containsExactly(0, 0);
	}

	@Test
	void holderEntersTheLockAgain() {
		long token = this.locks.execute(REQUEST, (outer) -> {
			assertThat(CurrentLock.isHeld("account:1")).isTrue();
			long inner = this.accounts.deposit(1, 10);
			assertThat(outer.isValid()).isTrue();
			assertThat(outer.fencingToken().value()).isEqualTo(inner);
			return inner;
		});
		assertThat(token).isPositive();
		assertThat(balance(1)).isEqualTo(10);
	}

	/** Its transaction may outlive the one that has the lock. */
	@Test
	void anotherThreadCannotEnterTheLockAgain() {
		this.locks.execute(REQUEST, (lease) -> {
			Future<Long> other = this.threads.submit(() -> CurrentLock.with(lease, () -> this.accounts.deposit(1, 10)));
			assertThatExceptionOfType(ExecutionException.class).isThrownBy(() -> other.get(10, TimeUnit.SECONDS))
				.withCauseInstanceOf(InvalidLockDefinitionException.class);
			return null;
		});
		assertThat(balance(1)).isZero();
	}

	@Test
	void transactionHasTheRollbackRulesOfTheMethod() {
		assertThatExceptionOfType(IOException.class).isThrownBy(() -> this.accounts.depositAndFail(1, 10));
		assertThat(balance(1)).isEqualTo(10);
		assertThatExceptionOfType(IOException.class).isThrownBy(() -> this.accounts.depositAndRollBack(1, 10));
		assertThat(balance(1)).isEqualTo(10);
	}

	@Test
	void tokenRisesAfterARollback() {
		long[] token = new long[1];
		assertThatExceptionOfType(IllegalStateException.class).isThrownBy(() -> this.locks.execute(REQUEST, (lease) -> {
			token[0] = lease.fencingToken().value();
			throw new IllegalStateException();
		}));
		assertThat(this.accounts.deposit(1, 10)).isGreaterThan(token[0]);
	}

	@Test
	void openTransactionGoesOnAfterABusyLock() throws Exception {
		CountDownLatch end = holdElsewhere();
		this.transaction.executeWithoutResult((status) -> {
			this.jdbc.update("UPDATE account SET balance = 7 WHERE id = 2");
			assertThat(this.accounts.depositUnlessBusy(1, 10)).isNull();
			assertThat(this.locks.tryExecute(REQUEST, (lease) -> "ran")).isEmpty();
		});
		end.countDown();
		assertThat(List.of(balance(1), balance(2))).containsExactly(0, 7);
	}

	@Test
	void openTransactionKeepsTheLockUntilItsEnd() throws Exception {
		this.transaction.executeWithoutResult((status) -> {
			this.accounts.deposit(1, 10);
			Future<Long> other = this.threads.submit(() -> this.accounts.deposit(1, 10));
			assertThatExceptionOfType(ExecutionException.class).isThrownBy(() -> other.get(10, TimeUnit.SECONDS))
				.withCauseInstanceOf(LockNotAcquiredException.class);
		});
		assertThat(this.accounts.deposit(1, 10)).isPositive();
		assertThat(balance(1)).isEqualTo(20);
	}

	@Test
	void openTransactionCallsTheMethodTwice() {
		this.transaction.executeWithoutResult(
				(status) -> assertThat(this.accounts.deposit(1, 10)).isEqualTo(this.accounts.deposit(1, 10)));
		assertThat(balance(1)).isEqualTo(20);
	}

	/** The rollback to a savepoint ends the lock, and the transaction goes on. */
	@Test
	void openTransactionCommitsAfterANestedOneHasFailed() {
		// Hibernate supports no savepoints
		ConfigurableApplicationContext instance = startInstance("spring.data.jpa.repositories.enabled=false",
				"spring.autoconfigure.exclude=" + HibernateJpaAutoConfiguration.class.getName());
		Accounts accounts = instance.getBean(Accounts.class);
		PlatformTransactionManager manager = instance.getBean(PlatformTransactionManager.class);
		TransactionTemplate nested = new TransactionTemplate(manager);
		nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		Runnable failing = () -> nested.executeWithoutResult((status) -> {
			accounts.deposit(1, 10);
			status.setRollbackOnly();
		});
		new TransactionTemplate(manager).executeWithoutResult((status) -> {
			failing.run();
			accounts.deposit(2, 5);
			failing.run();
		});
		assertThat(List.of(balance(1), balance(2))).containsExactly(0, 5);
	}

	/** Its reads would be older than the last write of another holder. */
	@Test
	void openTransactionWithAnOldSnapshotGetsNoLock() {
		this.accounts.deposit(1, 10);
		TransactionTemplate repeatable = new TransactionTemplate(this.transaction.getTransactionManager());
		repeatable.setIsolationLevel(isolationWithSnapshot());
		AtomicBoolean ran = new AtomicBoolean();
		assertThatExceptionOfType(ConcurrencyFailureException.class)
			.isThrownBy(() -> repeatable.executeWithoutResult((status) -> {
				assertThat(balance(1)).isEqualTo(10);
				deposit(elsewhere());
				this.locks.execute(REQUEST, (lease) -> ran.getAndSet(true));
			}));
		assertThat(ran).isFalse();
		assertThat(balance(1)).isEqualTo(20);
	}

	private Callable<Long> elsewhere() {
		return () -> this.threads.submit(() -> this.accounts.deposit(1, 10)).get(10, TimeUnit.SECONDS);
	}

	private static void deposit(Callable<Long> deposit) {
		try {
			assertThat(deposit.call()).isPositive();
		}
		catch (Exception ex) {
			throw new AssertionError(ex);
		}
	}

	@Test
	void readOnlyTransactionIsRefused() {
		TransactionTemplate readOnly = new TransactionTemplate(this.transaction.getTransactionManager());
		readOnly.setReadOnly(true);
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> readOnly.execute((status) -> this.accounts.deposit(1, 10)))
			.withMessageContainingAll("'account:1'", "read-only");
	}

	@Test
	void minimumTimeToHoldIsRefused() {
		LockRequest request = REQUEST.withMinHold(Duration.ofSeconds(1));
		assertThatExceptionOfType(InvalidLockDefinitionException.class)
			.isThrownBy(() -> this.locks.execute(request, (lease) -> "ran"))
			.withMessageContainingAll("'account:1'", "minHold");
	}

	@Test
	void leaseWithoutACallbackIsRefused() {
		assertThatExceptionOfType(InvalidLockDefinitionException.class).isThrownBy(() -> this.locks.acquire(REQUEST))
			.withMessageContainingAll("transaction", "LockTemplate.execute");
	}

	/** The rest of the transaction would be written without the lock. */
	@Test
	void transactionThatWentOnAfterADeadlockIsRolledBack() throws Exception {
		if (!continuesAfterDeadlock()) {
			return;
		}
		this.jdbc.update("INSERT INTO account VALUES (3, 0), (4, 0)");
		CyclicBarrier both = new CyclicBarrier(2);
		List<Future<Throwable>> outcomes = new ArrayList<>();
		for (int own : List.of(3, 4)) {
			outcomes.add(this.threads.submit(() -> org.assertj.core.api.Assertions.catchThrowable(() -> this.locks
				.execute(LockRequest.of("account:" + own).withMode(LockMode.CORRECTNESS), (lease) -> {
					this.jdbc.update("UPDATE account SET balance = balance + 1 WHERE id = ?", own);
					both.await(10, TimeUnit.SECONDS);
					try {
						this.jdbc.update("UPDATE account SET balance = balance + 1 WHERE id = ?", 7 - own);
					}
					catch (ConcurrencyFailureException ex) {
						this.jdbc.update("UPDATE account SET balance = 100 WHERE id = ?", own);
					}
					return null;
				}))));
		}
		List<Throwable> failures = new ArrayList<>();
		for (Future<Throwable> outcome : outcomes) {
			Throwable failure = outcome.get(30, TimeUnit.SECONDS);
			if (failure != null) {
				failures.add(failure);
			}
		}
		assertThat(failures).singleElement().isInstanceOf(LockLostException.class);
		assertThat(List.of(balance(3), balance(4))).containsExactly(1, 1);
	}

	@EnableAutoConfiguration
	static class Application {

		@Bean
		Accounts accounts(JdbcTemplate jdbc) {
			return new Accounts(jdbc);
		}

	}

	static class Accounts {

		private final JdbcTemplate jdbc;

		Accounts(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		private void add(int id, int amount) {
			Integer balance = this.jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, id);
			this.jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance + amount, id);
		}

		private long addWithToken(int id, int amount) {
			add(id, amount);
			return CurrentLock.fencingToken("account:" + id).value();
		}

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		long deposit(int id, int amount) {
			return addWithToken(id, amount);
		}

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS, waitTime = "10s")
		long depositPatiently(int id, int amount) {
			return addWithToken(id, amount);
		}

		/** Without a transaction of its own. */
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS, onBusy = OnBusy.SKIP)
		Long depositUnlessBusy(int id, int amount) {
			return addWithToken(id, amount);
		}

		@Transactional
		@DistributedLock(key = "{'account:' + #from, 'account:' + #to}", mode = LockMode.CORRECTNESS, waitTime = "20s")
		void transfer(int from, int to, int amount) {
			add(from, -amount);
			add(to, amount);
		}

		@Transactional
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		void depositAndFail(int id, int amount) throws IOException {
			add(id, amount);
			throw new IOException();
		}

		@Transactional(rollbackFor = IOException.class)
		@DistributedLock(key = "account:#{#id}", mode = LockMode.CORRECTNESS)
		void depositAndRollBack(int id, int amount) throws IOException {
			add(id, amount);
			throw new IOException();
		}

		@Transactional
		@DistributedLock(key = "account:1", mode = LockMode.CORRECTNESS, waitTime = "50s")
		int depositCommitted() {
			add(1, 1);
			return 1;
		}

		@Transactional(isolation = Isolation.REPEATABLE_READ)
		@DistributedLock(key = "account:1", mode = LockMode.CORRECTNESS, waitTime = "50s")
		int depositRepeatably() {
			add(1, 1);
			return 1;
		}

		@Transactional(isolation = Isolation.SERIALIZABLE)
		@DistributedLock(key = "account:1", mode = LockMode.CORRECTNESS, waitTime = "50s")
		int depositSerially() {
			add(1, 1);
			return 1;
		}

	}

}
