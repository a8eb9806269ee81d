package org.lockspring.sql.contract;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.StoredLock;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.jdbc.JdbcLockBackend;
import org.lockspring.jdbc.internal.fence.JdbcGuard;
import org.lockspring.jdbc.internal.transaction.JdbcRunStore;
import org.lockspring.jdbc.internal.transaction.JdbcTransactionLocks;
import org.lockspring.sql.LockTables;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlError;
import org.lockspring.sql.internal.CleanupTarget;
import org.lockspring.sql.internal.TableCleanup;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

/**
 * Tests that the library keeps its guarantees with a {@link SqlDialect} on a database.
 * Each test creates tables whose names begin with {@code contract_}, and drops them. It
 * does not test crashes or failovers. Later versions may add tests.
 * <p>
 * To accept a limit of a database, override its test and disable it.
 *
 * @since 0.1.0
 */
public abstract class SqlDialectContract {

	private static final StoredNames NAMES = new StoredNames("contract");

	private static final Duration LONG = Duration.ofHours(1);

	private static final Duration PATIENCE = Duration.ofSeconds(Rivals.PATIENCE_SECONDS);

	/** Keys that some collation or character set takes for equal, and a long one. */
	private static final List<String> SIMILAR = List.of("key", "KEY", "key ", "k\u00e9y", "\u4e00", "\u4e8c",
			"\ud83d\udd12", "\ud83d\udd11", "k".repeat(245));

	private Rivals rivals;

	private ContractDatabase database;

	/** Create the tests. */
	protected SqlDialectContract() {
	}

	/**
	 * Return the database. Called once before each test, and never closed.
	 * @return a data source with at least five connections, whose user may create and
	 * drop tables
	 */
	protected abstract DataSource dataSource();

	/**
	 * Return the dialects that the application declares as beans.
	 * @return none by default, which tests a built-in dialect
	 */
	protected List<SqlDialect> dialects() {
		return List.of();
	}

	@BeforeEach
	final void createContractTables() {
		this.rivals = new Rivals();
		this.database = new ContractDatabase(dataSource(), dialects());
		this.database.createTables();
	}

	@AfterEach
	final void dropContractTables() throws Exception {
		this.rivals.close();
		if (this.database != null) {
			this.database.close();
		}
	}

	@Test
	public void clockCountsMicrosecondsSince1970InUtc() {
		JdbcRunStore runs = this.database.runs();
		// Less than the smallest difference between time zones
		assertThat(runs.now()).isCloseTo(Instant.now(), within(10, ChronoUnit.MINUTES));
		assertThat(Stream.generate(runs::now).limit(20)).as("fractions of a second")
			.anyMatch((time) -> time.isAfter(time.truncatedTo(ChronoUnit.SECONDS)));
	}

	@Test
	public void lockIsBusyUntilItIsReleased() {
		JdbcLockBackend backend = this.database.backend();
		LockAttempt attempt = attempt("key");
		LockEntry first = granted(backend.acquire(attempt));
		assertThat(answer(backend.acquire(attempt("key")))).isInstanceOf(Acquisition.Busy.class);
		assertThat(token(granted(backend.acquire(attempt)))).as("a repeated request").isEqualTo(token(first));
		assertThat(answer(first.renew(LONG))).isEqualTo(Ownership.HELD);
		assertThat(answer(first.release())).isEqualTo(Ownership.HELD);
		assertThat(token(granted(backend.acquire(attempt("key"))))).isGreaterThan(token(first));
	}

	@Test
	public void rivalsHoldALockOneAfterAnotherWithIncreasingTokens() {
		Turns turns = new Turns();
		this.rivals.race(() -> {
			JdbcLockBackend backend = this.database.backend();
			return () -> {
				Rivals.await("all turns are taken", () -> {
					Acquisition answer = answer(backend.acquire(attempt("key")));
					assertThat(answer).isNotInstanceOf(Acquisition.Refused.class);
					if (answer instanceof Acquisition.Granted granted) {
						turns.take(token(granted.entry()));
						assertThat(answer(granted.entry().release())).isEqualTo(Ownership.HELD);
					}
					return turns.tokens.size() >= 30;
				});
				return true;
			};
		});
		turns.assertOrderly();
	}

	@Test
	public void onlyOneRivalAcquiresANewOrReleasedLock() {
		JdbcLockBackend backend = this.database.backend();
		for (int round = 0; round < 10; round++) {
			String key = "key" + (round / 2);
			List<Acquisition> answers = this.rivals.race(() -> () -> answer(backend.acquire(attempt(key))));
			assertThat(answers).doesNotHaveAnyElementsOfTypes(Acquisition.Refused.class)
				.filteredOn(Acquisition.Granted.class::isInstance)
				.singleElement()
				.satisfies((winner) -> answer(((Acquisition.Granted) winner).entry().release()));
		}
	}

	@Test
	public void expiredLockPassesToTheNextCaller() {
		JdbcLockBackend backend = this.database.backend();
		LockEntry expired = granted(backend.acquire(attempt("key")));
		answer(expired.renew(Duration.ofMillis(20)));
		Rivals.await("the lock expires", () -> backend.findAll(NAMES.prefix(), 1).isEmpty());
		assertThat(answer(expired.renew(LONG))).isEqualTo(Ownership.EXPIRED);
		LockEntry next = granted(backend.acquire(attempt("key")));
		assertThat(token(next)).isGreaterThan(token(expired));
		assertThat(answer(expired.release())).isEqualTo(Ownership.TAKEN);
		assertThat(answer(next.renew(LONG))).isEqualTo(Ownership.HELD);
	}

	@Test
	public void onlyTheHolderHandsALockOver() {
		JdbcLockBackend backend = this.database.backend();
		LockEntry first = granted(backend.acquire(attempt("key")));
		assertThat(token(granted(backend.handOver(first, attempt("key"))))).isGreaterThan(token(first));
		assertThat(answer(backend.handOver(first, attempt("key")))).isInstanceOf(Acquisition.Busy.class);
	}

	@Test
	public void tokenIncreasesWhenItIsAheadOfTheClock() {
		JdbcLockBackend backend = this.database.backend();
		answer(granted(backend.acquire(attempt("key"))).release());
		long ahead = (1L << 60) + 1;
		answer(backend.raiseToken(NAMES.of("key"), ahead));
		assertThat(token(granted(backend.acquire(attempt("key"))))).isEqualTo(ahead + 1);
	}

	@Test
	public void similarKeysAreDifferentLocks() {
		JdbcLockBackend backend = this.database.backend();
		SIMILAR.forEach((key) -> granted(backend.acquire(attempt(key))));
		List<StoredLock> held = backend.findAll(NAMES.prefix(), 100);
		assertThat(held).extracting((lock) -> NAMES.key(lock.name())).containsExactlyInAnyOrderElementsOf(SIMILAR);
		assertThat(backend.findAll(NAMES.prefix(), 2)).hasSize(2);
		assertThat(answer(backend.delete(held.get(0)))).isTrue();
		assertThat(backend.findAll(NAMES.prefix(), 100)).hasSize(SIMILAR.size() - 1);
	}

	@Test
	public void staleClaimIsRefused() {
		JdbcFencingGuard guard = this.database.guard();
		guard.claim("key", new FencingToken(1));
		guard.claim("key", new FencingToken(2, "second"));
		guard.claim("key", new FencingToken(2, "second"));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> guard.claim("key", new FencingToken(1)));
		assertThatExceptionOfType(StaleFencingTokenException.class)
			.isThrownBy(() -> guard.claim("key", new FencingToken(2, "other")));
		assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> inTransaction(() -> {
			this.database.write(1);
			guard.claim("key", new FencingToken(1));
		}));
		assertThat(this.database.written()).isEmpty();
	}

	@Test
	public void staleClaimIsRefusedDespiteAnOlderSnapshot() {
		JdbcFencingGuard guard = this.database.guard();
		guard.claim("key", new FencingToken(1));
		TransactionTemplate transaction = this.database.transaction();
		transaction.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
		assertThatThrownBy(() -> transaction.executeWithoutResult((status) -> {
			assertThat(this.database.written()).isEmpty();
			this.rivals.call(() -> claim(guard, 2));
			guard.claim("key", new FencingToken(1));
		})).isInstanceOfAny(StaleFencingTokenException.class, ConcurrencyFailureException.class);
	}

	@Test
	public void claimWaitsForTheTransactionOfAnOlderHolder() {
		JdbcFencingGuard guard = this.database.guard();
		// The first round inserts the row, and the second one repeats a claim
		for (long token : List.of(1L, 2L)) {
			Runnable commit = this.rivals.pause((pause) -> inTransaction(() -> {
				claim(guard, token);
				pause.run();
			}));
			Future<Long> newer = this.rivals.start(() -> claim(guard, token + 1));
			Rivals.assertWaits(newer);
			commit.run();
			Rivals.result(newer);
			assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(() -> claim(guard, token));
		}
	}

	@Test
	public void waitingClaimIsRefusedWhenANewerOneCommits() {
		JdbcFencingGuard guard = this.database.guard();
		claim(guard, 1);
		Runnable commit = this.rivals.pause((pause) -> inTransaction(() -> {
			claim(guard, 3);
			pause.run();
		}));
		Future<Long> older = this.rivals.start(() -> this.database.transaction().execute((status) -> claim(guard, 2)));
		Rivals.assertWaits(older);
		commit.run();
		assertThatThrownBy(() -> Rivals.result(older)).isInstanceOfAny(StaleFencingTokenException.class,
				ConcurrencyFailureException.class);
	}

	@Test
	public void similarResourcesHaveTheirOwnTokens() {
		JdbcFencingGuard guard = this.database.guard();
		long token = SIMILAR.size();
		for (String resource : SIMILAR) {
			guard.claim(resource, new FencingToken(token--));
		}
		assertThat(this.database.query("SELECT token FROM lock_fence")).hasSameSizeAs(SIMILAR);
	}

	@Test
	public void cleanupDeletesOnlyOldClaims() {
		this.database.guard().claim("contract:key", new FencingToken(1));
		TableCleanup rows = TableCleanup.ofFence(LockTables.DEFAULT);
		rows.use("contract:key");
		rows.delete(new CleanupTarget(this.database, "", (ex) -> false, Map.of("seconds", 600)));
		rows.delete(new CleanupTarget(this.database, "", (ex) -> false,
				Map.of("seconds", Duration.ofDays(365).toSeconds())));
		assertThat(this.database.query("SELECT token FROM lock_fence")).hasSize(1);
		Rivals.await("the row is deleted", () -> {
			rows.delete(new CleanupTarget(this.database, "", (ex) -> false, Map.of("seconds", 0)));
			return this.database.query("SELECT token FROM lock_fence").isEmpty();
		});
	}

	@Test
	public void transactionsHoldALockOneAfterAnotherWithIncreasingTokens() {
		Turns turns = new Turns();
		this.rivals.race(() -> {
			JdbcTransactionLocks locks = this.database.transactionLocks();
			return () -> {
				for (int i = 0; i < 10; i++) {
					lock(locks, "key", PATIENCE, (tokens) -> turns.take(tokens.get(0).value()));
				}
				return true;
			};
		});
		turns.assertOrderly();
	}

	@Test
	public void transactionWaitsForALockAndThenSeesTheDataOfItsHolder() {
		for (int id : List.of(1, 2)) {
			Runnable commit = holdInTransaction(() -> this.database.write(id));
			Future<List<Integer>> next = this.rivals.start(
					() -> lock(this.database.transactionLocks(), "key", PATIENCE, (tokens) -> this.database.written()));
			Rivals.assertWaits(next);
			commit.run();
			assertThat(Rivals.result(next)).contains(id);
		}
	}

	@Test
	public void transactionLocksOfDifferentKeysAreIndependent() {
		holdInTransaction(() -> this.database.write(1));
		for (String key : List.of("kex", "kez")) {
			assertThat(this.rivals
				.<Boolean>call(() -> lock(this.database.transactionLocks(), key, Duration.ZERO, (tokens) -> true)))
				.isTrue();
		}
	}

	@Test
	public void busyLockIsRefusedAfterTheWaitTimeAndTheTransactionContinues() {
		JdbcTransactionLocks locks = this.database.transactionLocks();
		// The row is new in the first round
		for (Duration wait : List.of(Duration.ZERO, Duration.ofMillis(50))) {
			int id = (int) wait.toMillis();
			Runnable commit = holdInTransaction(() -> {
			});
			this.rivals.call(() -> this.database.transaction().execute((status) -> {
				this.database.write(id);
				assertThatExceptionOfType(LockNotAcquiredException.class)
					.isThrownBy(() -> lock(locks, "key", wait, (tokens) -> true));
				this.database.write(id + 1);
				return true;
			}));
			commit.run();
			assertThat(this.database.written()).contains(id, id + 1);
		}
	}

	@Test
	public void rollbackReleasesTheLockOfATransaction() {
		JdbcTransactionLocks locks = this.database.transactionLocks();
		assertThatIllegalStateException().isThrownBy(() -> lock(locks, "key", Duration.ZERO, (tokens) -> {
			this.database.write(1);
			throw new IllegalStateException();
		}));
		assertThat(this.rivals
			.<List<Integer>>call(() -> lock(locks, "key", Duration.ZERO, (tokens) -> this.database.written())))
			.isEmpty();
	}

	@Test
	public void secondRunWaitsForTheFirstAndIsRefused() {
		Runnable commit = this.rivals.pause((pause) -> once("key", "", pause));
		Future<Boolean> second = this.rivals.start(() -> once("key", "", () -> this.database.write(1)));
		Rivals.assertWaits(second);
		commit.run();
		assertThat(Rivals.result(second)).isFalse();
		assertThat(this.database.written()).isEmpty();
	}

	@Test
	public void failedRunIsRepeated() {
		assertThatIllegalStateException().isThrownBy(() -> once("key", "", () -> {
			this.database.write(1);
			throw new IllegalStateException();
		}));
		JdbcRunStore runs = this.database.runs();
		Rivals.await("the failure is recorded", () -> !runs.latest(NAMES.prefix(), 1).isEmpty());
		assertThat(once("key", "", () -> this.database.write(2))).isTrue();
		assertThat(this.database.written()).containsExactly(2);
		assertThat(runs.latest(NAMES.of("key"), 10)).extracting(LockRun::outcome)
			.containsExactlyInAnyOrder(Outcome.COMMITTED, Outcome.FAILED);
	}

	@Test
	public void runOfAnotherScheduleWaitsForTheFirstAndSeesIt() {
		Runnable commit = this.rivals.pause((pause) -> onceInAnyPeriod("key", "2030-01-01T06:00:00Z", pause));
		Future<Boolean> second = this.rivals
			.start(() -> onceInAnyPeriod("key", "2030-01-01T05:00:00Z", () -> this.database.write(1)));
		Rivals.assertWaits(second);
		commit.run();
		assertThat(Rivals.result(second)).isFalse();
		assertThat(this.database.written()).isEmpty();
	}

	@Test
	public void runsOfDifferentKeysAreIndependent() {
		// Its deleted row may be in the index still
		onceInAnyPeriod("key", "2031-01-01T06:00:00Z", () -> this.database.write(1));
		Runnable commit = this.rivals.pause((pause) -> onceInAnyPeriod("key", "2030-01-01T06:00:00Z", pause));
		for (String key : List.of("kex", "kez")) {
			assertThat(this.rivals.<Boolean>call(() -> onceInAnyPeriod(key, "2030-01-01T05:00:00Z", () -> {
			}))).isTrue();
		}
		commit.run();
		assertThat(this.database.runs().firstName(NAMES.of("key") + " ")).isEqualTo(NAMES.of("kez"));
	}

	@Test
	public void workIsDoneOnceForEachKeyAndPeriod() {
		List<String> done = new ArrayList<>();
		for (int round = 0; round < 2; round++) {
			for (String period : List.of("2030-01-01T00:00:00Z", "2030-01-02T00:00:00Z")) {
				Stream.of("key", "KEY").forEach((key) -> once(key, period, () -> done.add(key + period)));
			}
		}
		assertThat(done).hasSize(4).doesNotHaveDuplicates();
	}

	@Test
	public void duplicateKeyIsRecognized() {
		this.database.write(1);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.database.write(1))
			.satisfies((ex) -> {
				SQLException error = (SQLException) ex.getCause();
				assertThat(this.database.dialect()
					.classify(Objects.requireNonNullElse(error.getSQLState(), ""), error.getErrorCode()))
					.isEqualTo(SqlError.DUPLICATE_KEY);
			});
	}

	@Test
	public void missingTableIsReportedWithItsName() {
		JdbcFencingGuard guard = this.database.guard();
		assertThat(JdbcGuard.of(guard).hasTable()).isTrue();
		this.database.dropTables();
		assertThat(JdbcGuard.of(guard).hasTable()).isFalse();
		for (Runnable check : List.<Runnable>of(guard::requireTable, this.database.backend()::requireTable,
				this.database.transactionLocks()::requireTable, this.database.runs()::requireTable)) {
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(check::run)
				.withMessageContaining(this.database.prefix())
				.matches((ex) -> !ex.isRetryable(), "is not retryable");
		}
	}

	private static LockAttempt attempt(String key) {
		return new LockAttempt(NAMES.of(key), UUID.randomUUID().toString(), LockMode.CORRECTNESS, LONG, key);
	}

	private static <T> T answer(CompletionStage<T> request) {
		return Rivals.result(request.toCompletableFuture());
	}

	private static LockEntry granted(CompletionStage<Acquisition> request) {
		Acquisition answer = answer(request);
		assertThat(answer).isInstanceOf(Acquisition.Granted.class);
		return ((Acquisition.Granted) answer).entry();
	}

	private static long token(LockEntry entry) {
		return entry.fencingToken().value();
	}

	private static long claim(JdbcFencingGuard guard, long token) {
		guard.claim("key", new FencingToken(token));
		return token;
	}

	private void inTransaction(Runnable work) {
		this.database.transaction().executeWithoutResult((status) -> work.run());
	}

	/** Lock 'key' in another transaction, and return what commits it. */
	private Runnable holdInTransaction(Runnable work) {
		return this.rivals.pause((pause) -> lock(this.database.transactionLocks(), "key", PATIENCE, (tokens) -> {
			work.run();
			pause.run();
			return true;
		}));
	}

	private static <T> T lock(JdbcTransactionLocks locks, String key, Duration wait,
			TransactionLocks.Section<T> section) {
		LockRequest request = LockRequest.of(key).withMode(LockMode.CORRECTNESS).withWaitTime(wait);
		return unchecked((none) -> locks.execute(null, new TreeMap<>(Map.of(NAMES.of(key), request)), section));
	}

	/** Return whether the work has run. */
	private boolean once(String key, String period, Runnable work) {
		JdbcRunStore runs = this.database.runs();
		LockRun run = new LockRun(NAMES.of(key), period, period.isEmpty() ? null : Instant.parse(period).plus(LONG),
				Outcome.STARTED, "contract", runs.now(), Duration.ZERO);
		TransactionLocks.Call call = new TransactionLocks.Call(ClassUtils.getMethod(Runnable.class, "run"),
				Runnable.class);
		return unchecked((none) -> runs.execute(call, run, (tokens) -> {
			work.run();
			return true;
		}, (earlier) -> false));
	}

	private boolean onceInAnyPeriod(String key, String period, Runnable work) {
		JdbcRunStore runs = this.database.runs();
		Instant end = Instant.parse(period).plus(LONG).plus(LONG);
		LockRun run = new LockRun(NAMES.of(key), period, end, Outcome.STARTED, "contract", runs.now(), Duration.ZERO);
		TransactionLocks.Call call = new TransactionLocks.Call(ClassUtils.getMethod(Runnable.class, "run"),
				Runnable.class);
		return unchecked((none) -> runs.execute(call, new StoredRun(run, ZoneOffset.UTC),
				new RivalSearch(end, 1, (found) -> found.stream().map(StoredRun::run).findFirst().orElse(null)),
				(tokens) -> {
					work.run();
					return true;
				}, (earlier) -> false));
	}

	private static <T> T unchecked(TransactionLocks.Section<T> work) {
		try {
			return work.run(List.of());
		}
		catch (RuntimeException | Error ex) {
			throw ex;
		}
		catch (Throwable ex) {
			throw new AssertionError(ex);
		}
	}

	/** The critical sections of one lock, in the order in which they ran. */
	private static final class Turns {

		private final List<Long> tokens = new CopyOnWriteArrayList<>();

		private final AtomicInteger holders = new AtomicInteger();

		private final AtomicInteger overlaps = new AtomicInteger();

		boolean take(long token) {
			if (this.holders.incrementAndGet() > 1) {
				this.overlaps.incrementAndGet();
			}
			this.tokens.add(token);
			// Gives a second holder the time to enter
			LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
			this.holders.decrementAndGet();
			return true;
		}

		void assertOrderly() {
			assertThat(this.overlaps).as("overlapping holders").hasValue(0);
			assertThat(this.tokens).isSorted().doesNotHaveDuplicates();
		}

	}

}
