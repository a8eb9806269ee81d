package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.RetryableLockFailures;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.SenderLocks;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.leader.LeaderElection;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Whom a successor ends, and whom it spares. Each termination and each refusal takes a
 * second, so a test runs its cases at the same time.
 */
abstract class StaleTransactionContract extends TerminationContract {

	StaleTransactionContract(Engine engine) {
		super(engine);
	}

	@Test
	void successorsThatFillTheirPoolGoOnAndTheStalledHoldersMayRetry() {
		List<String> keys = List.of(newKey(), newKey(), newKey(), "daily:job", newKey());
		this.stalled.methods().now(keys.get(0), Methods.NOTHING);
		List<BiConsumer<Instance, Runnable>> calls = List.of(
				(instance, work) -> instance.methods().now(keys.get(0), work),
				(instance, work) -> instance.methods().now(keys.get(1), work),
				(instance, work) -> instance.methods().once(keys.get(2), work),
				(instance, work) -> instance.methods().daily("job", work),
				(instance, work) -> instance.inTransaction(() -> instance.methods().now(keys.get(4), work)));
		List<Holder> holders = IntStream.range(0, calls.size())
			.mapToObj((i) -> stall(keys.get(i), (pause) -> calls.get(i).accept(this.stalled, () -> {
				this.stalled.add(i + 1, 10);
				pause.run();
				this.stalled.add(i + 1, 100);
			})))
			.toList();
		Instance small = terminating(Instance.pool(this.database, 2));
		IntStream.range(0, calls.size())
			.mapToObj((i) -> this.callers.start(() -> calls.get(i).accept(small, () -> small.increment(i + 1))))
			.toList()
			.forEach(Caller::assertSucceeds);
		for (Holder holder : holders) {
			holder.resumeAndFailWith(LockLostException.class);
			assertThat(holder.caller().outcome()).get().matches(new RetryableLockFailures());
		}
		assertThat(this.observer.queryForList("SELECT balance FROM account", Integer.class)).containsOnly(1);
	}

	@Test
	void newLeaderEndsAllJobsOfTheOldOne() {
		LeaderElection old = elect(this.stalled);
		List<Holder> jobs = Stream.of(1, 2)
			.map((account) -> this.callers.hold((pause) -> lead(old, this.stalled, () -> {
				this.stalled.add(account, 10);
				pause.run();
				this.stalled.add(account, 100);
			})))
			.toList();
		this.successor.expire("leader:orders");
		LeaderElection next = elect(this.successor);
		this.callers
			.complete(() -> lead(next, this.successor, () -> Stream.of(1, 2).forEach(this.successor::increment)));
		jobs.forEach((job) -> job.resumeAndFailWith(LockLostException.class));
		assertThat(Stream.of(1, 2).map(this.successor::balance)).containsOnly(1);
	}

	private LeaderElection elect(Instance instance) {
		LeaderElection election = new LeaderElection(request("orders"), instance.get(LockTemplate.class), (event) -> {
		});
		election.start();
		closeAtTheEnd((AutoCloseable) election::stop);
		Callers.soon().until(election::isLeader);
		return election;
	}

	private static void lead(LeaderElection election, Instance instance, Runnable work) {
		assertThat(election.execute((lease) -> {
			instance.inTransaction(work);
			return true;
		})).isPresent();
	}

	@Test
	void callbacksOfSpringAndTheLibraryDoNotSpareAHolder() {
		Methods methods = this.stalled.methods();
		JdbcTemplate otherSource = new JdbcTemplate(this.database);
		List<BiConsumer<String, Runnable>> innerTransactions = List.of(
				(key, work) -> methods.waitingForBoth(key, newKey(), () -> methods.inNewTransaction(work)),
				(key, work) -> methods.now(key, () -> methods.inNewTransaction(() -> methods.once(newKey(), work))),
				(key, work) -> methods.now(key, () -> methods.inNewTransaction(() -> {
					otherSource.queryForList("SELECT 1");
					work.run();
				})));
		Map<String, Holder> holders = new LinkedHashMap<>();
		for (BiConsumer<String, Runnable> call : innerTransactions) {
			String key = newKey();
			holders.put(key, stall(key, (pause) -> call.accept(key, () -> this.sent.before("COMMIT", pause))));
		}
		assertEnded(holders);
	}

	@Test
	void transactionsOfOthersThanOlderHoldersAreSpared() {
		Map<Holder, Runnable> cases = new LinkedHashMap<>();
		Methods methods = this.stalled.methods();

		// On the connection whose committed mark has an older token
		String migrated = newKey();
		cases.put(this.callers.hold((pause) -> {
			methods.now(migrated, Methods.NOTHING);
			this.stalled.inTransaction(() -> {
				this.stalled.jdbc()
					.update("UPDATE lock_fence SET owner = 'migrated' WHERE resource = ?", name(migrated));
				pause.run();
			});
		}), () -> deposit(migrated));

		String renewed = newKey();
		cases.put(this.callers.hold((pause) -> methods.now(renewed, pause)),
				() -> receive(this.successor, renewed, new FencingToken(Long.MAX_VALUE / 2), Methods.NOTHING));

		String sending = newKey();
		AtomicReference<FencingToken> token = new AtomicReference<>();
		cases.put(this.callers.hold((pause) -> methods.now(sending, () -> {
			token.set(CurrentLock.fencingToken());
			pause.run();
		})), () -> receive(this.successor, sending, token.get(), Methods.NOTHING));

		String received = newKey();
		cases.put(this.callers.hold((pause) -> receive(this.stalled, received, new FencingToken(1), pause)),
				() -> deposit(received));

		// The store loses a counter that was ahead of its clock
		String newer = newKey();
		methods.now(newer, Methods.NOTHING);
		this.observer.update("UPDATE lock_entry SET token = token * 2 WHERE name = ?", name(newer));
		cases.put(this.callers.hold((pause) -> methods.now(newer, pause)), () -> deposit(newer));
		this.observer.update("DELETE FROM lock_entry WHERE name = ?", name(newer));

		String unmarked = newKey();
		Methods withoutTakeovers = closeAtTheEnd(
				new Instance(Instance.pool(this.database, 2), "jdbc", Instance.NO_TAKEOVERS))
			.methods();
		cases.put(stall(unmarked, (pause) -> withoutTakeovers.now(unmarked, pause)), () -> deposit(unmarked));

		String lostAgain = newKey();
		cases.put(stall(lostAgain, (pause) -> methods.now(lostAgain, pause)), () -> {
			this.sent.before("INSERT INTO lock_fence", () -> this.stalled.expire(lostAgain));
			deposit(lostAgain);
		});

		assertRefused(cases.values().toArray(Runnable[]::new));
		cases.keySet().forEach(Holder::commit);
	}

	private static void receive(Instance instance, String key, FencingToken token, Runnable work) {
		String header = "\"%s\";token=\"%s\";owner=\"%s\"".formatted(key, token, token.owner());
		new SenderLocks(instance.get(LockSettings.class), () -> List.of(instance.get(TransactionFence.class)), null)
			.execute(header, key, (lease) -> {
				instance.inTransaction(work);
				return null;
			});
	}

	@Test
	void transactionIsSparedWhileAValidHolderReliesOnItsOtherClaim() {
		String lost = newKey();
		String kept = newKey();
		AtomicReference<LockLease> shared = new AtomicReference<>();
		Holder holder = stall(lost, (pause) -> this.stalled.methods().waitingForBoth(lost, kept, () -> {
			shared.set(CurrentLock.leases(kept).get(0));
			pause.run();
			this.stalled.add(1, 10);
		}));
		Holder task = this.callers.hold((pause) -> CurrentLock.with(shared.get(), () -> {
			this.sent.before("COMMIT", pause);
			this.stalled.inTransaction(() -> this.stalled.increment(2));
			return null;
		}));
		assertRefused(() -> deposit(lost));
		// A caller of the blocked key searches again while it waits
		this.callers.complete(() -> {
			this.sent.before((this.engine == Engine.POSTGRESQL) ? "pg_terminate_backend" : "RELEASE_LOCK",
					() -> this.sent.before("SKIP LOCKED", task::commit));
			this.successor.methods().waitingWithTimeout(lost, () -> this.successor.increment(1));
		});
		holder.resumeAndFailWith(LockOutcomeUnknownException.class);
		assertThat(Stream.of(1, 2).map(this.successor::balance)).containsOnly(1);
	}

	@Test
	void innerTransactionThatBeginsAfterTheSuccessorsCheckCannotCommitOverIt() {
		String key = newKey();
		CompletableFuture<Boolean> checked = new CompletableFuture<>();
		CompletableFuture<Boolean> read = new CompletableFuture<>();
		Holder holder = stall(key, (pause) -> this.stalled.methods().now(key, () -> {
			pause.run();
			this.stalled.methods().inNewTransaction(() -> {
				this.stalled.add(1, 10);
				this.sent.before("COMMIT", () -> {
					checked.complete(true);
					read.join();
				});
			});
		}));
		Holder late = stallBeforeTermination(key, () -> this.successor.balance(1));
		// Right after the termination, any instance could claim and read
		holder.succeeds().complete(true);
		Callers.soon().until(() -> checked.isDone() || holder.caller().isDone());
		try {
			// PostgreSQL checks again in the terminating statement
			assertThat(checked.isDone()).as("the inner transaction may commit")
				.isEqualTo(this.engine == Engine.POSTGRESQL);
			late.commit();
		}
		finally {
			read.complete(true);
		}
		holder.caller().assertFailsWith(LockException.class);
		assertThat(this.successor.balance(1)).isZero();
	}

	@Test
	void holderIsSparedIfItsInnerCommitsMayHaveNoMarkInThisDatabase() {
		String routed = newKey();
		DataSource otherTenant = terminating(Disguise.pool(this.engine.freshDatabase(), this.sent)).dataSource();
		AtomicReference<Thread> switched = new AtomicReference<>();
		HikariDataSource router = new HikariDataSource() {

			@Override
			public Connection getConnection() throws SQLException {
				return switched.compareAndSet(Thread.currentThread(), null) ? otherTenant.getConnection()
						: super.getConnection();
			}

		};
		router.setDataSource(this.database);
		router.setMinimumIdle(0);
		Methods tenants = terminating(router).methods();
		Holder first = stall(routed, (pause) -> tenants.now(routed, () -> {
			switched.set(Thread.currentThread());
			tenants.inNewTransaction(() -> this.sent.before("COMMIT", pause));
		}));
		String listened = newKey();
		Holder third = stall(listened, (pause) -> this.stalled.methods().now(listened, () -> {
			innerWithCallback(true, Methods.NOTHING);
			innerWithCallback(true, () -> {
				// Its end must not end the protection of the surrounding callback
				innerWithCallback(true, Methods.NOTHING);
				this.stalled.methods().inNewTransaction(Methods.NOTHING);
				pause.run();
			});
		}));
		String trailing = newKey();
		Holder second = stall(trailing, (pause) -> this.stalled.methods()
			.now(trailing, () -> innerWithCallback(false, () -> writeInCallback(pause))));
		assertRefused(() -> deposit(routed), () -> deposit(trailing), () -> deposit(listened));
		third.commit();
		first.commit();
		second.commit();
		assertThat(this.successor.balance(1)).isOne();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void holderIsSparedWhileTheListenerOfItsTaskRuns(boolean jpa) {
		Instance instance = terminating(Instance.pool(this.database, 4), jpa ? JpaAccounts.PROPERTY : "");
		String key = newKey();
		Holder holder = stall(key, (pause) -> instance.methods().now(key, () -> runTaskWithListener(instance, pause)));
		assertRefused(() -> deposit(key));
		holder.commit();
		assertThat(instance.reports()).noneMatch((report) -> report.contains("no spare connection"));
		assertThat(this.callers.start(() -> deposit(key)).outcome()).isEmpty();
	}

	@Test
	void holderIsSparedForTheListenerOfATaskEvenWithoutASpareConnection() {
		Instance instance = terminating(Instance.sharedPool(this.database, 4));
		String key = newKey();
		Holder holder = stall(key, (pause) -> instance.methods().now(key, () -> runTaskWithListener(instance, pause)));
		this.callers.start(() -> this.successor.methods().now(key, Methods.NOTHING))
			.assertFailsWith(LockUnavailableException.class);
		holder.commit();
	}

	private void runTaskWithListener(Instance instance, Runnable listener) {
		this.callers.complete(new LeaseTaskDecorator().decorate(() -> instance.inTransaction(
				() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCommit() {
						listener.run();
					}

				}))));
	}

	private void writeInCallback(Runnable beforeCommit) {
		this.stalled.get(LockTemplate.class).execute(request(newKey()), (lease) -> {
			this.stalled.increment(1);
			this.sent.before("COMMIT", beforeCommit);
			return null;
		});
	}

	@Test
	void fencedAutoCommitStatementCannotOverwriteTheSuccessor() {
		Instance fenced = terminating(Instance.pool(this.database, 2));
		String key = newKey();
		Holder holder = stall(key,
				(pause) -> fenced.methods().now(key, () -> fenced.methods().withoutTransaction(() -> {
					fenced.increment(1);
					int read = fenced.balance(1);
					pause.run();
					fenced.jdbc().update("UPDATE account SET balance = ? WHERE id = 1", read + 100);
				})));
		this.callers.complete(() -> deposit(key));
		holder.resumeAndFailWith(LockOutcomeUnknownException.class);
		assertThat(this.successor.balance(1)).isEqualTo(2);
	}

	@Test
	void brokenConnectionOfAValidHolderIsNoLostLock() {
		Throwable failure = catchThrowable(() -> this.stalled.methods()
			.now(newKey(),
					() -> this.stalled.jdbc()
						.execute((this.engine == Engine.POSTGRESQL) ? "SELECT pg_terminate_backend(pg_backend_pid())"
								: "KILL CONNECTION_ID()")));
		assertThat(failure).isNotNull().isNotInstanceOf(LockException.class);
	}

	@Test
	void anotherUserNeedsTheGrantThatTheAssumptionShows(CapturedOutput output) {
		DriverManagerDataSource user = newUser();
		Instance holding = terminating(Instance.pool(user, 4));
		Function<String, Holder> stall = (key) -> stall(key, (pause) -> holding.methods().now(key, () -> {
			pause.run();
			holding.increment(1);
		}));
		String ownKey = newKey();
		String key = newKey();
		List<Holder> holders = List.of(stall.apply(ownKey), stall.apply(key));
		Instance sameUser = terminating(Instance.pool(user, 4));
		Instance other = terminating(Instance.pool(newUser(), 4));
		Caller withoutGrant = this.callers.start(() -> sameUser.methods().now(ownKey, Methods.NOTHING));
		assertRefused(() -> other.methods().now(key, Methods.NOTHING));
		withoutGrant.assertSucceeds();

		Assumption unmet = assumption(other);
		assertThat(unmet.finding()).isEqualTo(Assumption.Finding.VIOLATED);
		assertThat(output).containsPattern("WARN.*is blocked.*" + Pattern.quote(unmet.remedy()));
		this.observer.execute(unmet.remedy());
		// On MySQL and MariaDB, only new connections get the privilege
		other.dataSource().getHikariPoolMXBean().softEvictConnections();
		this.callers.complete(() -> other.methods().now(key, Methods.NOTHING));
		assertThat(assumption(other).finding()).isEqualTo(Assumption.Finding.HOLDS);
		holders.forEach((holder) -> holder.resumeAndFailWith(LockLostException.class));
	}

	@Test
	void callThatIsNotBlockedSendsNoFurtherStatement() {
		Instance plain = closeAtTheEnd(new Instance(Disguise.pool(this.database, this.sent), "jdbc"));
		List<BiConsumer<Instance, String>> calls = List.of(
				(instance, key) -> instance.methods().now(key, Methods.NOTHING),
				(instance, key) -> instance.methods().once(key, Methods.NOTHING),
				(instance, key) -> instance.inTransaction(() -> instance.methods().now(key, Methods.NOTHING)),
				(instance, key) -> instance.get(LockTemplate.class).execute(request(key), (lease) -> {
					instance.inTransaction(Methods.NOTHING);
					return null;
				}));
		for (BiConsumer<Instance, String> call : calls) {
			// The first call sends more, and so does one that a slow machine delays
			ToIntFunction<Instance> fewest = (instance) -> IntStream.range(0, 3)
				.map((i) -> this.sent.count(() -> call.accept(instance, newKey())))
				.min()
				.orElseThrow();
			assertThat(fewest.applyAsInt(this.successor)).isPositive().isEqualTo(fewest.applyAsInt(plain));
		}
	}

	void deposit(String key) {
		this.successor.methods().now(key, () -> this.successor.increment(1));
	}

	void assertRefused(Runnable... calls) {
		for (Caller caller : Stream.of(calls).map(this.callers::start).toList()) {
			assertThat(caller.outcome().orElse(null)).isInstanceOf(LockUnavailableException.class)
				.hasMessageContaining("could not be claimed within");
		}
	}

	/** Create a user who may only change rows. */
	DriverManagerDataSource newUser() {
		String user = "user" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
		this.observer.execute("CREATE USER " + user);
		this.observer.execute("GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO %s"
			.formatted((this.engine == Engine.POSTGRESQL) ? "ALL TABLES IN SCHEMA public" : "*", user));
		return new DriverManagerDataSource(this.database.getUrl(), user, "");
	}

	static Assumption assumption(Instance instance) {
		return instance.get(JdbcFencingGuard.class)
			.assumptions()
			.stream()
			.filter((assumption) -> assumption.statement().contains("may end the connection"))
			.findFirst()
			.orElseThrow();
	}

	static LockRequest request(String key) {
		return LockRequest.of(key).withMode(LockMode.CORRECTNESS);
	}

	static String name(String key) {
		return new StoredNames(Instance.NAMESPACE).of(key);
	}

}
