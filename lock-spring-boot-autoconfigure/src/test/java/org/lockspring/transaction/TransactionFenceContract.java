package org.lockspring.transaction;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.Repetitions;
import org.lockspring.transaction.Client.Manager;
import org.lockspring.transaction.Client.Options;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.Ordered;
import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * Transactions under locks, on every database. The store of the locks is made to forget,
 * so that two holders exist.
 */
abstract class TransactionFenceContract {

	private static final LockRequest ONE_TRANSACTION = Client.REQUEST.withTransaction("deposit");

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final List<Client> clients = new ArrayList<>();

	final ExecutorService threads = Executors.newCachedThreadPool();

	private DataSource database;

	/** Create an empty database without a pool. */
	abstract DataSource freshDatabase();

	/** The platform in the name of the schema file. */
	abstract String platform();

	@BeforeEach
	void createTables() {
		this.database = newDatabase();
	}

	DataSource newDatabase() {
		DataSource created = freshDatabase();
		new ResourceDatabasePopulator(
				new ClassPathResource("schema-fence-" + platform() + ".sql", JdbcFencingGuard.class))
			.execute(created);
		JdbcTemplate jdbc = new JdbcTemplate(created);
		jdbc.execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT NOT NULL)");
		jdbc.execute("INSERT INTO account VALUES (1, 0)");
		return created;
	}

	@AfterEach
	void nothingIsLeftBehind() {
		this.threads.shutdownNow();
		assertThat(TransactionSynchronizationManager.isSynchronizationActive()).isFalse();
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
		assertThat(CurrentLock.leases()).isEmpty();
		this.clients.forEach((client) -> {
			await().untilAsserted(() -> assertThat(client.pool.getHikariPoolMXBean().getActiveConnections()).isZero());
			client.close();
		});
	}

	private Client client() {
		return client(new Options());
	}

	private Client client(Options options) {
		return client(this.database, options);
	}

	Client client(DataSource target, Options options) {
		Client created = Client.of(target, this.store, options);
		created.jdbc.queryForObject("SELECT 1", Integer.class);
		this.clients.add(created);
		return created;
	}

	private boolean isFree() {
		try (Client outsider = Client.of(this.database, this.store,
				new Options().guarded(false).unguardedIsIntended())) {
			return outsider.locks.tryExecute(Client.REQUEST, (lease) -> "free").isPresent();
		}
	}

	private static boolean isDoneSoon(Future<?> future) throws Exception {
		try {
			future.get(700, TimeUnit.MILLISECONDS);
			return true;
		}
		catch (TimeoutException ex) {
			return false;
		}
	}

	/**
	 * Let a lease end during its critical section. It had a long ttl until now, so that
	 * it cannot end before.
	 */
	private static void expire(LockLease lease) {
		// It may end before the store has answered
		Throwable unused = catchThrowable(() -> lease.extend(Duration.ofMillis(10)));
		await().until(() -> !lease.isValid());
	}

	/**
	 * Wait for what a claim keeps another thread from doing. Without a claim, the thread
	 * has all the time it needs.
	 */
	static void assertHappens(CountDownLatch event, boolean expected) {
		assertThat(catchThrowable(
				() -> assertThat(event.await(expected ? 20_000 : 700, TimeUnit.MILLISECONDS)).isEqualTo(expected)))
			.isNull();
	}

	/** Run as another instance does: on a thread without this one's locks. */
	private void elsewhere(Runnable action) {
		assertThat(catchThrowable(() -> this.threads.submit(action).get(20, TimeUnit.SECONDS))).isNull();
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void staleHoldersTransactionRollsBackAndItsCallerIsTold(Manager manager) {
		Client stale = client(new Options().manager(manager));
		AtomicReference<Boolean> validInBody = new AtomicReference<>();
		Throwable outcome = catchThrowable(() -> overtaken(stale, validInBody));
		assertThat(outcome).isInstanceOf(StaleFencingTokenException.class);
		assertThat(outcome.getSuppressed()).isEmpty();
		assertThat(validInBody.get()).isFalse();
		assertThat(stale.balance()).isEqualTo(10);
	}

	@Test
	void staleHolderWritesWhenNothingFencesIt() {
		Client stale = client(new Options().listener(false));
		// No fenced transaction protects it
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> overtaken(stale, new AtomicReference<>()))
			.withMessageContainingAll("'k'", "nothing was rolled back");
		assertThat(stale.balance()).isEqualTo(50);
	}

	private void overtaken(Client stale, AtomicReference<Boolean> validInBody) {
		Client newer = client();
		stale.locks.execute(Client.REQUEST, (lease) -> {
			this.store.reset();
			elsewhere(() -> newer.locks.execute(Client.REQUEST, (other) -> {
				newer.deposit(10);
				return null;
			}));
			stale.transaction.executeWithoutResult((status) -> {
				validInBody.set(lease.isValid());
				stale.write(50);
			});
			return null;
		});
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void holderCommitsAndItsTokenIsRemembered(Manager manager) {
		Client client = client(new Options().manager(manager).claimOnAcquire(false));
		long token = client.locks.execute(Client.REQUEST, (lease) -> {
			client.deposit(10);
			client.deposit(10);
			return lease.fencingToken().value();
		});
		assertThat(client.balance()).isEqualTo(20);
		assertThat(client.claimed()).containsExactly(token);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void newHolderReadsWhatAnOlderOneHasStillWritten(boolean claimOnAcquire) throws Exception {
		Client older = client(new Options().claimOnAcquire(claimOnAcquire));
		Client newer = client(new Options().claimOnAcquire(claimOnAcquire));
		CountDownLatch hasRead = new CountDownLatch(1);
		AtomicReference<Future<?>> second = new AtomicReference<>();
		older.locks.execute(ONE_TRANSACTION, (lease) -> {
			older.transaction.executeWithoutResult((status) -> {
				older.write(50);
				this.store.reset();
				second.set(this.threads.submit(() -> newer.locks.execute(Client.REQUEST, (other) -> {
					int read = newer.balance();
					hasRead.countDown();
					newer.transaction.executeWithoutResult((inner) -> newer.write(read + 10));
					return null;
				})));
				assertHappens(hasRead, !claimOnAcquire);
			});
			return null;
		});
		second.get().get(10, TimeUnit.SECONDS);
		// The control: what was read before the first claim can be lost
		assertThat(older.balance()).isEqualTo(claimOnAcquire ? 60 : 10);
	}

	@Test
	void lockedTransactionWaitsForAStalledOneAndReadsItsWrite() throws Exception {
		Client stalled = client();
		Client newer = client();
		LockedTransactionTemplate template = new LockedTransactionTemplate(newer.locks, newer.manager);
		// Only later calls rely on one claim
		template.execute(Client.REQUEST, (status) -> true);
		CountDownLatch began = new CountDownLatch(1);
		Future<?> second = new LockedTransactionTemplate(stalled.locks, stalled.manager).execute(Client.REQUEST,
				(status) -> {
					int read = stalled.balance();
					this.store.reset();
					Future<?> overtaking = this.threads.submit(() -> template.execute(Client.REQUEST, (other) -> {
						began.countDown();
						newer.write(newer.balance() + 10);
						return true;
					}));
					assertHappens(began, false);
					stalled.write(read + 50);
					return overtaking;
				});
		second.get(10, TimeUnit.SECONDS);
		assertThat(newer.balance()).isEqualTo(60);
	}

	@Test
	void noUpdateIsLostAlthoughTheStoreForgets() throws Exception {
		AtomicInteger successes = new AtomicInteger();
		List<Future<?>> workers = new ArrayList<>();
		for (int instance = 0; instance < 2; instance++) {
			Client client = client();
			for (int i = 0; i < 2; i++) {
				workers.add(this.threads.submit(() -> {
					for (int round = 0; round < 40; round++) {
						Throwable outcome = catchThrowable(() -> incrementOrForget(client));
						// Nothing follows the commit, which the library cannot know
						if (outcome == null || outcome instanceof LockOutcomeUnknownException) {
							successes.incrementAndGet();
						}
						else {
							assertThat(outcome).isInstanceOfAny(StaleFencingTokenException.class,
									LockLostException.class);
						}
					}
				}));
			}
		}
		for (Future<?> worker : workers) {
			worker.get(3, TimeUnit.MINUTES);
		}
		assertThat(this.clients.get(0).balance()).isEqualTo(successes.get()).isGreaterThan(40);
	}

	private void incrementOrForget(Client client) {
		client.locks.execute(Client.REQUEST.withWaitTime(Duration.ofMinutes(1)), (lease) -> {
			int read = client.balance();
			if (ThreadLocalRandom.current().nextInt(3) == 0) {
				this.store.reset();
			}
			client.transaction.executeWithoutResult((status) -> client.write(read + 1));
			return null;
		});
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void innerTransactionDoesNotWaitForItsOwnOuterOne(Manager manager) {
		Client client = client(new Options().manager(manager));
		client.locks.execute(Client.REQUEST, (lease) -> {
			client.transaction.executeWithoutResult((status) -> client.requiresNew()
				.executeWithoutResult((inner) -> client.jdbc.update("INSERT INTO account VALUES (2, 7)")));
			client.deposit(10);
			return null;
		});
		assertThat(client.jdbc.queryForList("SELECT balance FROM account ORDER BY id", Integer.class))
			.containsExactly(10, 7);
	}

	@Test
	void innerTransactionOfARefusedOneIsRefusedAtOnce() {
		Client stale = client();
		Client newer = client();
		AtomicReference<Throwable> inner = new AtomicReference<>();
		AtomicReference<Duration> took = new AtomicReference<>();
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> stale.locks.execute(Client.REQUEST, (lease) -> {
				this.store.reset();
				newer.locks.execute(Client.REQUEST, (other) -> null);
				stale.transaction.executeWithoutResult((status) -> {
					long start = System.nanoTime();
					inner.set(catchThrowable(
							() -> stale.requiresNew().executeWithoutResult((nested) -> stale.write(99))));
					took.set(Duration.ofNanos(System.nanoTime() - start));
				});
				return null;
			}));
		assertThat(inner.get()).isInstanceOf(StaleFencingTokenException.class);
		// To wait for the outer transaction would take 20 s
		assertThat(took.get()).isLessThan(Duration.ofSeconds(10));
		assertThat(stale.balance()).isZero();
	}

	@Test
	void savepointIsNotFencedAgain() {
		Client client = client();
		TransactionTemplate nested = new TransactionTemplate(client.manager);
		nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		client.locks.execute(Client.REQUEST, (lease) -> {
			client.transaction.executeWithoutResult((status) -> {
				nested.executeWithoutResult((inner) -> {
					client.write(99);
					inner.setRollbackOnly();
				});
				nested.executeWithoutResult((inner) -> client.jdbc.update("INSERT INTO account VALUES (2, 7)"));
			});
			return null;
		});
		assertThat(client.jdbc.queryForList("SELECT balance FROM account ORDER BY id", Integer.class))
			.containsExactly(0, 7);
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void readOnlyTransactionIsNotClaimed(Manager manager) {
		Client client = client(new Options().manager(manager).claimOnAcquire(false));
		client.locks.execute(Client.REQUEST, (lease) -> client.readOnly().execute((status) -> client.balance()));
		assertThat(client.claimed()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void lockInsideAReadOnlyTransactionIsRefused(Manager manager) {
		Client client = client(new Options().manager(manager));
		client.readOnly()
			.executeWithoutResult((status) -> assertThatExceptionOfType(InvalidLockDefinitionException.class)
				.isThrownBy(() -> client.locks.execute(Client.REQUEST, (lease) -> {
					throw new AssertionError("The critical section ran");
				}))
				.withMessageContainingAll("'app:{k}'", "read-only", "before that transaction"));
		assertThat(isFree()).isTrue();
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void lockInsideATransactionIsClaimedInItAndKeptUntilItCommits(Manager manager) throws Exception {
		Client client = client(new Options().manager(manager));
		Client other = client();
		AtomicReference<Future<?>> waiting = new AtomicReference<>();
		client.transaction.executeWithoutResult((status) -> {
			client.locks.execute(Client.REQUEST, (lease) -> {
				assertThat(client.claimed()).containsExactly(lease.fencingToken().value());
				client.write(10);
				return null;
			});
			assertThat(isFree()).isFalse();
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> other.locks.execute(Client.REQUEST, (lease) -> null));
			waiting.set(this.threads
				.submit(() -> other.locks.execute(Client.REQUEST.withWaitTime(Duration.ofMinutes(1)), (lease) -> {
					other.deposit(1);
					return null;
				})));
			assertThat(catchThrowable(() -> assertThat(isDoneSoon(waiting.get())).isFalse())).isNull();
		});
		waiting.get().get(10, TimeUnit.SECONDS);
		assertThat(client.balance()).isEqualTo(11);
		assertThat(isFree()).isTrue();
	}

	@Test
	void lockInsideATransactionThatTheStoreForgotStillHoldsTheRow() throws Exception {
		Client client = client();
		Client other = client();
		AtomicReference<Future<?>> waiting = new AtomicReference<>();
		client.transaction.executeWithoutResult((status) -> {
			client.locks.execute(Client.REQUEST, (lease) -> {
				client.write(10);
				return null;
			});
			this.store.reset();
			waiting.set(this.threads.submit(() -> other.locks.execute(Client.REQUEST, (lease) -> {
				other.deposit(1);
				return null;
			})));
			assertThat(catchThrowable(() -> assertThat(isDoneSoon(waiting.get())).isFalse())).isNull();
		});
		waiting.get().get(10, TimeUnit.SECONDS);
		assertThat(client.balance()).isEqualTo(11);
	}

	@Test
	void lockInsideATransactionThatRollsBackIsFreeAndForgotten() {
		Client client = client();
		IllegalStateException failure = new IllegalStateException("rolled back");
		assertThatExceptionOfType(IllegalStateException.class)
			.isThrownBy(() -> client.transaction.executeWithoutResult((status) -> {
				client.locks.execute(Client.REQUEST, (lease) -> {
					client.write(10);
					return null;
				});
				assertThat(isFree()).isFalse();
				throw failure;
			}))
			.isSameAs(failure);
		assertThat(isFree()).isTrue();
		assertThat(client.balance()).isZero();
		assertThat(client.claimed()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void keptLockIsReenteredByTheSameTransactionAndByAnInnerOne(LockMode mode) {
		Client client = client();
		client.transaction.executeWithoutResult((status) -> {
			long[] tokens = new long[3];
			for (int i = 0; i < 2; i++) {
				int round = i;
				client.locks.execute(Client.REQUEST.withMode(mode), (lease) -> {
					tokens[round] = (lease.fencingToken() != null) ? lease.fencingToken().value() : 0;
					return null;
				});
			}
			client.requiresNew()
				.executeWithoutResult((inner) -> client.locks.execute(Client.REQUEST.withMode(mode), (lease) -> {
					tokens[2] = (lease.fencingToken() != null) ? lease.fencingToken().value() : 0;
					return null;
				}));
			assertThat(Arrays.stream(tokens).distinct().toArray()).hasSize(1);
			assertThat(isFree()).isFalse();
			assertThat(CurrentLock.leases()).isEmpty();
		});
		assertThat(isFree()).isTrue();
	}

	@Test
	void refusedClaimInsideATransactionLeavesTheDecisionToItsCaller() {
		Client stale = client();
		Client newer = client();
		newer.locks.execute(Client.REQUEST, (lease) -> null);
		newer.jdbc.update("UPDATE lock_fence SET token = token * 2");
		stale.transaction.executeWithoutResult((status) -> {
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> stale.locks.execute(Client.REQUEST, (lease) -> {
					throw new AssertionError("The body ran");
				}));
			stale.write(5);
		});
		assertThat(stale.balance()).isEqualTo(5);
		assertThat(isFree()).isTrue();
	}

	@Test
	void storeThatLostItsCounterIsRefusedBeforeTheBodyRuns() {
		Client client = client();
		client.locks.execute(Client.REQUEST, (lease) -> null);
		client.jdbc.update("UPDATE lock_fence SET token = token * 2");
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> client.locks.execute(Client.REQUEST, (lease) -> {
				throw new AssertionError("The body ran");
			}));
		assertThat(isFree()).isTrue();
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void leaseThatIsLostBeforeTheCommitRollsBack(Manager manager) {
		Client client = client(new Options().manager(manager));
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> client.locks.execute(Client.REQUEST, (lease) -> {
				client.transaction.executeWithoutResult((status) -> {
					client.write(10);
					expire(lease);
				});
				return null;
			}))
			.withMessageContainingAll("'k'", "rolled back");
		assertThat(client.balance()).isZero();
	}

	@Test
	void leaseThatIsLostAfterItsLastFencedCommitKeepsItsResult() {
		Client client = client();
		String result = client.locks.execute(ONE_TRANSACTION, (lease) -> {
			client.deposit(10);
			expire(lease);
			return "done";
		});
		assertThat(result).isEqualTo("done");
		assertThat(client.balance()).isEqualTo(10);
	}

	@Test
	void fencedCommitDoesNotProtectALaterOneElsewhere() {
		Client client = client(new Options().unguardedIsIntended());
		Client elsewhere = client(newDatabase(), new Options());
		TransactionFence fence = client.manager.getTransactionExecutionListeners()
			.stream()
			.filter(TransactionFence.class::isInstance)
			.map(TransactionFence.class::cast)
			.findFirst()
			.orElseThrow();
		elsewhere.manager.setTransactionExecutionListeners(List.of(fence));
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> client.locks.execute(Client.REQUEST, (lease) -> {
				client.deposit(10);
				elsewhere.deposit(10);
				expire(lease);
				return null;
			}));
		assertThat(elsewhere.balance()).isEqualTo(10);
	}

	@Test
	void transactionThatNoGuardWatchesCommitsWhileTheLeaseIsValid() {
		Client client = client(new Options().guarded(false).unguardedIsIntended());
		client.locks.execute(Client.REQUEST, (lease) -> {
			client.deposit(10);
			return null;
		});
		assertThat(client.balance()).isEqualTo(10);
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> client.locks.execute(Client.REQUEST, (lease) -> {
				expire(lease);
				client.deposit(10);
				return null;
			}));
		assertThat(client.balance()).isEqualTo(10);
	}

	@Test
	void transactionInsideAClaimedOneOfAnotherDatabaseIsProtectedByIt() {
		Client client = client();
		Client elsewhere = client(newDatabase(), new Options());
		elsewhere.manager.setTransactionExecutionListeners(client.manager.getTransactionExecutionListeners());
		String result = client.locks.execute(ONE_TRANSACTION, (lease) -> {
			client.transaction.executeWithoutResult((status) -> {
				client.write(10);
				elsewhere.deposit(10);
			});
			expire(lease);
			return "done";
		});
		assertThat(result).isEqualTo("done");
		assertThat(elsewhere.claimed()).isEmpty();
	}

	@Test
	void efficiencyIsNotFenced() {
		Client client = client();
		client.locks.execute(Client.REQUEST.withMode(LockMode.EFFICIENCY), (lease) -> {
			this.store.reset();
			client.deposit(10);
			return null;
		});
		assertThat(client.balance()).isEqualTo(10);
		assertThat(client.claimed()).isEmpty();
	}

	@Test
	void efficiencyInsideATransactionIsKeptUntilItCompletes() {
		Client client = client();
		client.transaction.executeWithoutResult((status) -> {
			client.locks.execute(Client.REQUEST.withMode(LockMode.EFFICIENCY), (lease) -> null);
			assertThat(isFree()).isFalse();
		});
		assertThat(isFree()).isTrue();
	}

	@Test
	void leaseThatIsClosedInsideATransactionThatBeganUnderItIsKept() {
		Client client = client();
		LockLease lease = client.locks.acquire(Client.REQUEST);
		client.transaction.executeWithoutResult((status) -> {
			client.write(10);
			lease.close();
			assertThat(isFree()).isFalse();
		});
		assertThat(isFree()).isTrue();
		assertThat(client.balance()).isEqualTo(10);
	}

	@Test
	void leaseOfATransactionIsKeptAlsoWhenAnotherThreadClosesIt() {
		Client client = client();
		client.transaction.executeWithoutResult((status) -> {
			LockLease lease = client.locks.acquire(Client.REQUEST);
			assertThat(catchThrowable(() -> this.threads.submit(lease::close).get())).isNull();
			assertThat(isFree()).isFalse();
			client.write(10);
		});
		assertThat(isFree()).isTrue();
		assertThat(client.balance()).isEqualTo(10);
	}

	@Test
	void leaseOfASuspendedTransactionIsKeptUntilThatCompletes() {
		Client client = client();
		client.transaction.executeWithoutResult((status) -> {
			LockLease lease = client.locks.acquire(Client.REQUEST);
			client.requiresNew().executeWithoutResult((inner) -> lease.close());
			assertThat(isFree()).isFalse();
		});
		assertThat(isFree()).isTrue();
	}

	@Test
	void leaseThatOutlivesItsTransactionIsReleasedWhenItIsClosed() {
		Client client = client();
		LockLease lease = client.transaction.execute((status) -> client.locks.acquire(Client.REQUEST));
		assertThat(isFree()).isFalse();
		lease.close();
		assertThat(isFree()).isTrue();
	}

	@Test
	void lockOutsideASuspendedTransactionIsReleasedAtOnce() {
		Client client = client();
		TransactionTemplate outside = new TransactionTemplate(client.manager);
		outside.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
		client.transaction.executeWithoutResult((status) -> {
			outside.executeWithoutResult((none) -> client.locks.execute(Client.REQUEST, (lease) -> null));
			assertThat(isFree()).isTrue();
		});
	}

	@Test
	void threadThatWasHandedTheLeaseIsFenced() {
		Client stale = client();
		Client newer = client();
		LockLease lease = stale.locks.acquire(Client.REQUEST);
		try {
			this.store.reset();
			newer.locks.execute(Client.REQUEST, (other) -> null);
			Throwable outcome = catchThrowable(() -> this.threads.submit(() -> CurrentLock.with(lease, () -> {
				stale.deposit(50);
				return null;
			})).get());
			assertThat(outcome).hasCauseInstanceOf(StaleFencingTokenException.class);
			assertThat(stale.balance()).isZero();
		}
		finally {
			lease.close();
		}
	}

	@Test
	void lockThatIsTakenAfterTheCommitDoesNotJoinTheTransactionThatHasEnded() {
		Client client = client(new Options().autoCommit(false));
		AtomicReference<Long> token = new AtomicReference<>();
		client.transaction.executeWithoutResult((status) -> {
			client.write(1);
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCommit() {
					client.locks.execute(Client.REQUEST, (lease) -> {
						token.set(lease.fencingToken().value());
						assertThat(client.claimed()).containsExactly(token.get());
						return client.requiresNew()
							.execute((inner) -> client.jdbc.update("UPDATE account SET balance = 2"));
					});
				}

			});
		});
		assertThat(client.claimed()).containsExactly(token.get());
		assertThat(client.balance()).isEqualTo(2);
		assertThat(isFree()).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void transactionInACallbackAfterTheCommitIsFenced(boolean afterCommit) {
		Client stale = client();
		Client newer = client();
		AtomicReference<Throwable> outcome = new AtomicReference<>();
		stale.locks.execute(ONE_TRANSACTION, (lease) -> {
			stale.transaction.executeWithoutResult((status) -> {
				stale.write(1);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public int getOrder() {
						return Ordered.HIGHEST_PRECEDENCE;
					}

					@Override
					public void afterCommit() {
						if (afterCommit) {
							writeThoughOvertaken();
						}
					}

					@Override
					public void afterCompletion(int status) {
						if (!afterCommit) {
							writeThoughOvertaken();
						}
					}

					private void writeThoughOvertaken() {
						TransactionFenceContract.this.store.reset();
						elsewhere(() -> newer.locks.execute(Client.REQUEST, (other) -> {
							newer.deposit(10);
							return null;
						}));
						outcome.set(catchThrowable(
								() -> stale.requiresNew().executeWithoutResult((inner) -> stale.write(50))));
					}

				});
			});
			return null;
		});
		assertThat(outcome.get()).isInstanceOf(StaleFencingTokenException.class);
		assertThat(stale.balance()).isEqualTo(11);
	}

	/**
	 * Everything that may undo a claim in the middle of a transaction. Where the database
	 * keeps the row locked all the same, the newer holder waits.
	 */
	enum Undoing {

		/** PostgreSQL releases all row locks at an error. */
		CAUGHT_ERROR {

			@Override
			void undo(Client client) {
				assertThat(catchThrowable(() -> client.jdbc.execute("SELECT missing FROM account"))).isNotNull();
			}

		},

		/** MySQL and MariaDB do this at a deadlock. */
		WHOLE_ROLLBACK {

			@Override
			void undo(Client client) {
				client.jdbc.execute("ROLLBACK");
			}

		};

		abstract void undo(Client client);

	}

	@ParameterizedTest
	@EnumSource(Undoing.class)
	void innerTransactionIsFencedAlthoughTheOuterOneHasLostItsClaim(Undoing undoing) throws Exception {
		Client stale = client();
		AtomicReference<Future<?>> newer = new AtomicReference<>();
		AtomicReference<Throwable> outcome = new AtomicReference<>();
		Throwable unused = catchThrowable(() -> stale.locks.execute(Client.REQUEST, (lease) -> {
			stale.transaction.executeWithoutResult((status) -> {
				undoing.undo(stale);
				newer.set(depositWhenPossible());
				outcome.set(catchThrowable(() -> stale.requiresNew().executeWithoutResult((inner) -> stale.write(50))));
				status.setRollbackOnly();
			});
			return null;
		}));
		newer.get().get(10, TimeUnit.SECONDS);
		assertThat(stale.balance()).isEqualTo((outcome.get() != null) ? 10 : 60);
	}

	/** Return whether only the end of a transaction can undo its first claim. */
	boolean keepsFirstClaim() {
		return false;
	}

	@Test
	void transactionThatWasRolledBackBehindTheManagerIsFencedAtItsCommit() throws Exception {
		if (keepsFirstClaim()) {
			return; // the documentation asks to leave the rollback to the manager
		}
		Client stale = client();
		AtomicReference<Future<?>> newer = new AtomicReference<>();
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> stale.locks.execute(Client.REQUEST, (lease) -> {
				stale.transaction.executeWithoutResult((status) -> {
					stale.write(1);
					Undoing.WHOLE_ROLLBACK.undo(stale);
					newer.set(depositWhenPossible());
					stale.write(50);
				});
				return null;
			}));
		newer.get().get(10, TimeUnit.SECONDS);
		assertThat(stale.balance()).isEqualTo(10);
	}

	@Test
	void transactionIsFencedAlthoughASavepointHasUndoneItsClaim() throws Exception {
		Client stale = client();
		TransactionTemplate nested = new TransactionTemplate(stale.manager);
		nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		AtomicReference<Future<?>> newer = new AtomicReference<>();
		Throwable outcome = catchThrowable(() -> stale.transaction.executeWithoutResult((status) -> {
			nested.executeWithoutResult((inner) -> {
				stale.locks.execute(Client.REQUEST, (lease) -> null);
				inner.setRollbackOnly();
			});
			newer.set(depositWhenPossible());
			stale.locks.execute(Client.REQUEST, (lease) -> {
				stale.write(50);
				return null;
			});
		}));
		newer.get().get(10, TimeUnit.SECONDS);
		assertThat(stale.balance()).isEqualTo((outcome != null) ? 10 : 60);
	}

	@Test
	void olderHolderIsFencedAlthoughASavepointHasUndoneTheClaimOfTheNewerOne() throws Exception {
		Client older = client();
		Client newer = client();
		CountDownLatch isHeld = new CountDownLatch(1);
		CountDownLatch hasRead = new CountDownLatch(1);
		Future<?> deposit = this.threads.submit(() -> older.locks.execute(Client.REQUEST, (lease) -> {
			isHeld.countDown();
			assertThat(catchThrowable(hasRead::await)).isNull();
			older.deposit(5);
			return null;
		}));
		isHeld.await();
		this.store.reset();
		TransactionTemplate nested = new TransactionTemplate(newer.manager);
		nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		newer.transaction.executeWithoutResult((status) -> {
			nested.executeWithoutResult((inner) -> {
				newer.locks.execute(Client.REQUEST, (lease) -> null);
				inner.setRollbackOnly();
			});
			newer.locks.execute(Client.REQUEST, (lease) -> {
				int balance = newer.balance();
				hasRead.countDown();
				assertThat(catchThrowable(() -> assertThat(isDoneSoon(deposit)).isFalse())).isNull();
				newer.write(balance + 10);
				return null;
			});
		});
		assertThat(catchThrowable(deposit::get)).hasCauseInstanceOf(StaleFencingTokenException.class);
		assertThat(newer.balance()).isEqualTo(10);
	}

	private Future<?> depositWhenPossible() {
		Client newer = client();
		this.store.reset();
		Future<?> deposit = this.threads.submit(() -> newer.locks.execute(Client.REQUEST, (other) -> {
			newer.deposit(10);
			return null;
		}));
		assertThat(catchThrowable(() -> isDoneSoon(deposit))).isNull();
		return deposit;
	}

	@Test
	void threadThatIsHandedTheLeaseInsideATransactionDoesNotWaitForIt() {
		Client client = client();
		client.locks.execute(Client.REQUEST, (lease) -> {
			client.transaction.executeWithoutResult((status) -> {
				client.write(10);
				elsewhere(() -> CurrentLock.with(lease, () -> client.transaction
					.execute((other) -> client.jdbc.update("INSERT INTO account VALUES (2, 7)"))));
			});
			return null;
		});
		assertThat(client.jdbc.queryForList("SELECT balance FROM account ORDER BY id", Integer.class))
			.containsExactly(10, 7);
	}

	@Test
	@Tag("slow")
	void threadsThatShareALostLeaseDoNotBlockEachOtherForever() throws Exception {
		Client client = client();
		if (platform().equals("postgresql")) {
			// The database confirms the claim, whatever its connection is doing
			assertThat(outcomeOfAThreadThatWroteTheSameRowBefore(client)).isNull();
			assertThat(client.balance()).isEqualTo(10);
			return;
		}
		// If this thread stands still for too long, the other one has committed by then
		Throwable others = await().pollInSameThread()
			.until(() -> outcomeOfAThreadThatWroteTheSameRowBefore(client), Objects::nonNull);
		assertThat(others).isInstanceOf(LockUnavailableException.class).hasMessageContaining("connection was busy");
		assertThat(client.balance()).isEqualTo(10);
	}

	private Throwable outcomeOfAThreadThatWroteTheSameRowBefore(Client client) throws Exception {
		CountDownLatch hasWritten = new CountDownLatch(1);
		AtomicReference<Future<Throwable>> other = new AtomicReference<>();
		try (LockLease lease = client.locks.acquire(Client.REQUEST)) {
			// If the store confirmed the lease, both would commit
			this.store.reset();
			client.transaction.executeWithoutResult((status) -> {
				other.set(this.threads.submit(
						() -> catchThrowable(() -> CurrentLock.with(lease, () -> client.transaction.execute((inner) -> {
							client.write(7);
							hasWritten.countDown();
							await().pollDelay(Duration.ofMillis(300)).until(() -> true);
							return null;
						})))));
				assertThat(catchThrowable(hasWritten::await)).isNull();
				client.write(10); // waits for the other thread, which wants to commit
			});
		}
		return other.get().get(1, TimeUnit.MINUTES);
	}

	@Test
	void threadsThatShareALeaseCommitNestedTransactionsWithoutADeadlock() {
		Client client = client();
		client.pool.setMaximumPoolSize(8);
		Runnable transactions = () -> {
			for (int i = 0; i < Repetitions.count(20, 200); i++) {
				client.transaction.executeWithoutResult(
						(outer) -> client.requiresNew().executeWithoutResult((inner) -> client.balance()));
			}
		};
		client.locks.execute(Client.REQUEST.withTtl(Duration.ofMinutes(10)), (lease) -> {
			CompletableFuture<?>[] all = Stream.generate(() -> CompletableFuture.runAsync(() -> {
				try (CurrentLock.Scope scope = CurrentLock.attach(lease)) {
					transactions.run();
				}
			}, this.threads)).limit(4).toArray(CompletableFuture[]::new);
			assertThat(CompletableFuture.allOf(all)).succeedsWithin(Duration.ofMinutes(3));
			return null;
		});
	}

	@Test
	@Tag("extended")
	@ExtendWith(OutputCaptureExtension.class)
	void staleReadUnderAnEfficiencyLockIsReported(CapturedOutput output) {
		Client client = client();
		client.transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		client.transaction.executeWithoutResult((status) -> client.locks.execute(Client.REQUEST, (lease) -> true));
		assertThat(output).contains("lock-inside-transaction").doesNotContain("stale read");

		client.transaction.executeWithoutResult((status) -> {
			client.balance();
			elsewhere(() -> client.deposit(10));
			int balance = client.locks.execute("k", (lease) -> client.balance());
			assertThat(balance).isZero();
		});
		assertThat(output).contains("stale read", "old snapshot", "Acquire the lock outside the transaction",
				"READ COMMITTED");
	}

	@ParameterizedTest
	@EnumSource(Manager.class)
	void transactionThatWouldReadOldDataUnderTheLockIsRefused(Manager manager) {
		Client client = client(new Options().manager(manager));
		client.transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		client.deposit(0);
		for (int round = 0; round < 2; round++) {
			assertThatExceptionOfType(ConcurrencyFailureException.class)
				.isThrownBy(() -> client.transaction.executeWithoutResult((status) -> {
					client.balance();
					Client newer = client();
					elsewhere(() -> newer.locks.execute(Client.REQUEST, (lease) -> {
						newer.deposit(10);
						return null;
					}));
					client.locks.execute(Client.REQUEST, (lease) -> {
						client.write(client.balance() + 1);
						return null;
					});
				}));
		}
		assertThat(client.balance()).isEqualTo(20);
		client.transaction.executeWithoutResult((status) -> client.locks.execute(Client.REQUEST, (lease) -> {
			client.write(client.balance() + 1);
			return null;
		}));
		assertThat(client.balance()).isEqualTo(21);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void lockInsideATransactionIsReleasedAfterTheLastCallback(boolean commits) {
		Client client = client();
		AtomicReference<Boolean> free = new AtomicReference<>();
		client.transaction.executeWithoutResult((status) -> {
			client.locks.execute(Client.REQUEST, (lease) -> null);
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

				@Override
				public void afterCompletion(int status) {
					free.set(isFree());
				}

			});
			if (!commits) {
				status.setRollbackOnly();
			}
		});
		assertThat(free.get()).isFalse();
		assertThat(isFree()).isTrue();
	}

}
