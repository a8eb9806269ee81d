package org.lockspring.databases;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockRun;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.once.LockRuns;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * The main path of each SQL feature, for servers and settings that get no full contract.
 */
abstract class ShortContract extends DatabaseFixture {

	private Instance transaction;

	private Instance fenced;

	ShortContract(Engine engine) {
		super(engine);
	}

	Instance startApplication(String backend) {
		return start(backend);
	}

	@BeforeAll
	void startApplications() {
		this.transaction = startApplication("transaction");
		this.fenced = startApplication("jdbc");
	}

	@Test
	void oldRowsAreDeleted() {
		CleanedTable.assertCleanups(this.fenced.dataSource(), this.observer);
	}

	@Test
	void backendHasOneHolderAfterATakeover() {
		try (JdbcLockBackend backend = backend()) {
			String name = newKey();
			LockEntry expired = granted(backend.acquire(attempt(name, "first", Duration.ofMillis(1))));
			LockAttempt second = attempt(name, "second", LongTtl.VALUE);
			Callers.soon().until(() -> join(backend.acquire(second)) instanceof Acquisition.Granted);
			assertThat(busy(backend, name).owner()).isEqualTo("second");
			LockEntry holder = granted(backend.acquire(second));
			assertThat(holder.fencingToken().value()).isGreaterThan(expired.fencingToken().value());
			assertThat(join(expired.renew(LongTtl.VALUE))).isEqualTo(Ownership.TAKEN);
			assertThat(join(holder.renew(LongTtl.VALUE))).isEqualTo(Ownership.HELD);
			assertThat(join(holder.release())).isEqualTo(Ownership.HELD);
			assertThat(granted(backend.acquire(attempt(name, "third", LongTtl.VALUE))).fencingToken().value())
				.isGreaterThan(holder.fencingToken().value());
		}
	}

	@Test
	void backendHandsALockOverWithANewTokenAndTtl() {
		try (JdbcLockBackend backend = backend()) {
			String name = newKey();
			LockEntry first = granted(backend.acquire(attempt(name, "first", LongTtl.VALUE)));
			LockEntry second = granted(backend.handOver(first, attempt(name, "second", Duration.ofHours(1))));
			assertThat(second.fencingToken().value()).isGreaterThan(first.fencingToken().value());
			Acquisition.Busy busy = busy(backend, name);
			assertThat(busy.owner()).isEqualTo("second");
			assertThat(busy.retryAfter()).isGreaterThan(LongTtl.VALUE);
			assertThat(join(first.release())).isEqualTo(Ownership.TAKEN);
			assertThat(join(second.release())).isEqualTo(Ownership.HELD);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "owner" })
	void guardRefusesAnOlderToken(String owner) {
		JdbcFencingGuard guard = this.fenced.get(JdbcFencingGuard.class);
		String resource = newKey();
		guard.claim(resource, new FencingToken(2, owner));
		guard.claim(resource, new FencingToken(2, owner));
		this.fenced.inTransaction(() -> guard.claim(resource, new FencingToken(3, owner)));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> guard.claim(resource, new FencingToken(2, owner)));
	}

	/** The row has the token 5. On InnoDB, the claim's condition is not in a WHERE. */
	@ParameterizedTest
	@CsvSource(textBlock = """
			# row's owner, row's namespace, token, owner, sent, accepted
			a,  jdbc,  6, b,  false, true
			a,  jdbc,  5, a,  false, true
			a,  jdbc,  5, b,  false, false
			a,  jdbc,  5, '', false, true
			'', jdbc,  5, b,  false, true
			a,  jdbc,  4, a,  false, false
			a,  jdbc,  4, '', true,  false
			a,  none,  6, b,  false, true
			a,  other, 6, b,  false, false
			a,  other, 6, b,  true,  true
			""")
	void guardAcceptsOnlyALaterAcquisitionOrTheSame(String rowOwner, String namespace, long token, String owner,
			boolean sent, boolean accepted) {
		JdbcFencingGuard local = this.fenced.get(JdbcFencingGuard.class);
		FencingGuard guard = sent ? local.forSenders() : local;
		FencingToken presented = new FencingToken(token, owner);
		// The second has a witness, whose rows are part of the statement
		for (Consumer<String> claim : List.<Consumer<String>>of((resource) -> guard.claim(resource, presented),
				(resource) -> this.fenced.inTransaction(() -> guard.claimInTransaction(resource, presented, false)))) {
			String resource = newKey();
			local.claim(resource, new FencingToken(5, rowOwner));
			this.observer.update("UPDATE lock_fence SET namespace = ? WHERE resource = ?", namespace, resource);
			Throwable refusal = catchThrowable(() -> claim.accept(resource));
			assertThat(refusal)
				.matches((thrown) -> accepted ? thrown == null : thrown instanceof StaleFencingTokenException);
			FencingToken stored = this.observer.queryForObject("SELECT token, owner FROM lock_fence WHERE resource = ?",
					(row, index) -> new FencingToken(row.getLong(1), row.getString(2).strip()), resource);
			assertThat(stored).isEqualTo(accepted ? presented : new FencingToken(5, rowOwner));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void lockExcludesOtherCallersAndItsTokenIncreases(String backend) {
		Instance instance = instance(backend);
		Methods methods = instance.methods();
		String key = newKey();
		List<Long> tokens = new CopyOnWriteArrayList<>();
		Runnable work = () -> {
			instance.increment(1);
			tokens.add(CurrentLock.fencingToken(key).value());
		};
		Holder holder = this.callers.hold((pause) -> methods.now(key, () -> {
			work.run();
			pause.run();
		}));
		this.callers.complete(() -> instance.inTransaction(() -> methods.skipIfBusy(key, work)));
		Caller waiter = this.callers.start(() -> methods.waiting(key, work));
		awaitWaiting(List.of(waiter));
		holder.commit();
		waiter.assertSucceeds();
		instance.inTransaction(() -> {
			instance.balance(2);
			methods.now(key, work);
			methods.now(newKey(), Methods.NOTHING);
		});
		assertThat(instance.balance(1)).isEqualTo(3);
		assertThat(tokens).hasSize(3).isSorted().doesNotHaveDuplicates();
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc", "transaction" })
	void workIsRepeatedAfterAFailureAndThenDoneOnce(String backend) {
		Instance instance = instance(backend);
		LockRuns runs = instance.get(LockRuns.class);
		String key = newKey();
		assertThatIllegalStateException().isThrownBy(() -> instance.methods().once(key, () -> {
			throw new IllegalStateException();
		}));
		Callers.soon().until(() -> runs.findLast(key).isPresent());
		assertThat(runs.findLast(key)).map(LockRun::outcome).contains(LockRun.Outcome.FAILED);
		instance.methods().once(key, () -> instance.increment(1));
		assertThatExceptionOfType(WorkAlreadyDoneException.class)
			.isThrownBy(() -> instance.methods().once(key, () -> instance.increment(1)));
		assertThat(instance.balance(1)).isOne();
		assertThat(runs.findLast(key)).map(LockRun::outcome).contains(LockRun.Outcome.COMMITTED);
	}

	@Test
	void severalKeysAreClaimedAtTheBeginAndInsideATransaction() {
		Instance instance = this.fenced;
		String first = newKey();
		String second = newKey();
		Runnable call = () -> instance.methods().waitingForBoth(first, second, () -> instance.increment(1));
		call.run();
		call.run();
		instance.inTransaction(call);
		instance.inTransaction(() -> {
			instance.balance(2);
			call.run();
		});
		assertThat(instance.balance(1)).isEqualTo(4);
	}

	private Instance instance(String backend) {
		return backend.equals("jdbc") ? this.fenced : this.transaction;
	}

	private JdbcLockBackend backend() {
		return new JdbcLockBackend(this.fenced.dataSource(), Duration.ofDays(7), Callers.PATIENCE);
	}

	private static LockAttempt attempt(String name, String owner, Duration ttl) {
		return new LockAttempt(name, owner, LockMode.CORRECTNESS, ttl, name);
	}

	private static Acquisition.Busy busy(JdbcLockBackend backend, String name) {
		Acquisition result = join(backend.acquire(attempt(name, "rival", LongTtl.VALUE)));
		assertThat(result).isInstanceOf(Acquisition.Busy.class);
		return (Acquisition.Busy) result;
	}

	private static LockEntry granted(CompletionStage<Acquisition> request) {
		Acquisition result = join(request);
		assertThat(result).isInstanceOf(Acquisition.Granted.class);
		return ((Acquisition.Granted) result).entry();
	}

	private static <T> T join(CompletionStage<T> request) {
		return request.toCompletableFuture().join();
	}

}
