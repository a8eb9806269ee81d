package org.lockspring.databases;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.testing.UsesServer;

import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** One statement claims all keys of a call, and each key is as safe as a single one. */
@Tag("slow")
class JointClaimTests {

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

		@Test
		void keyThatIsClaimedAgainDoesNotVouchForTheOthers() {
			List<String> keys = knownKeys();
			Instance instance = this.plain;
			instance.inTransaction(() -> {
				instance.jdbc().execute("SAVEPOINT attempt");
				lock(instance, keys, Methods.NOTHING);
				instance.jdbc().execute("ROLLBACK TO SAVEPOINT attempt");
				instance.methods().now(keys.get(0), Methods.NOTHING);
				instance.methods()
					.inNewTransaction(() -> instance.methods()
						.now(keys.get(2), () -> assertThatExceptionOfType(DataAccessException.class)
							.isThrownBy(() -> lockRow(this.observer, keys.get(2)))));
			});
		}

	}

	@Nested
	@UsesServer("mysql")
	class MySql extends InnoDb {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends InnoDb {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	abstract static class InnoDb extends Contract {

		InnoDb(Engine engine) {
			super(engine);
		}

		@ParameterizedTest
		@ValueSource(ints = { 0, 1, 2 })
		void snapshotFromBeforeTheLastHolderOfAnyKeyIsRefused(int position) {
			List<String> keys = knownKeys();
			Instance instance = this.plain;
			assertThatExceptionOfType(ConcurrencyFailureException.class).isThrownBy(() -> instance.inTransaction(() -> {
				instance.balance(1);
				this.callers.complete(() -> instance.methods().now(keys.get(position), () -> instance.increment(1)));
				lock(instance, keys, () -> instance.increment(1));
			})).withMessageContaining(name(keys.get(position)));
			assertThat(instance.balance(1)).isOne();
		}

	}

	abstract static class Contract extends DatabaseFixture {

		private static final long NEWER = Long.MAX_VALUE / 4;

		private final Statements sent = new Statements();

		Instance plain;

		private Instance marking;

		Contract(Engine engine) {
			super(engine);
		}

		@BeforeAll
		void startApplications() {
			this.plain = application(Instance.NO_TAKEOVERS);
			this.marking = application();
		}

		private Instance application(String... properties) {
			Instance instance = closeAtTheEnd(new Instance(Disguise.pool(this.database, this.sent), "jdbc",
					Stream.concat(Stream.of(properties), Stream.of("spring.main.sources=" + Baskets.class.getName()))
						.toArray(String[]::new)));
			// From its second call on, a method claims only in its transaction
			lock(instance, newKeys(2), Methods.NOTHING);
			return instance;
		}

		@ParameterizedTest
		@EnumSource
		void eachRowGetsTheTokenAndOwnerOfItsKey(Surroundings surroundings) {
			for (Instance instance : List.of(this.plain, this.marking)) {
				List<String> keys = newKeys(3);
				for (List<String> call : List.of(keys.subList(1, 2), keys, keys)) {
					List<LockLease> leases = new ArrayList<>();
					List<FencingToken> tokens = new ArrayList<>();
					surroundings.run(instance, () -> lock(instance, call, () -> {
						leases.addAll(CurrentLock.leases());
						leases.forEach((lease) -> tokens.add(lease.fencingToken()));
					}));
					assertThat(leases).hasSameSizeAs(call).map(this::storedToken).isEqualTo(tokens);
				}
			}
		}

		private FencingToken storedToken(LockLease lease) {
			return this.observer.queryForObject("SELECT token, owner FROM lock_fence WHERE resource = ?",
					(row, index) -> new FencingToken(row.getLong(1), row.getString(2)), lease.name());
		}

		@ParameterizedTest
		@EnumSource
		void staleTokenOfAnyKeyIsRefusedWithItsName(Surroundings surroundings) {
			for (Instance instance : List.of(this.plain, this.marking)) {
				for (int position = 0; position < 3; position++) {
					List<String> keys = knownKeys();
					overtake(this.observer, keys.get(position));
					List<String> ran = new ArrayList<>();
					assertStale(keys.get(position),
							() -> surroundings.run(instance, () -> lock(instance, keys, () -> ran.add("work"))));
					assertThat(ran).isEmpty();
				}
			}
		}

		@ParameterizedTest
		@ValueSource(ints = { 0, 1, 2 })
		void claimsThatWereUndoneAreRefusedBeforeTheCommit(int position) {
			List<String> keys = knownKeys();
			Instance instance = this.marking;
			assertStale(keys.get(position), () -> instance.inTransaction(() -> {
				instance.jdbc().execute("SAVEPOINT attempt");
				lock(instance, keys, Methods.NOTHING);
				instance.jdbc().execute("ROLLBACK TO SAVEPOINT attempt");
				// InnoDB keeps the row locked, so nobody else could do this
				overtake(instance.jdbc(), keys.get(position));
				instance.add(1, 1);
			}));
			assertThat(instance.balance(1)).isZero();
		}

		@ParameterizedTest
		@ValueSource(ints = { 0, 1, 2 })
		void innerCommitOfANewerHolderOfAnyKeyIsFound(int position) {
			List<String> keys = knownKeys();
			Instance instance = this.plain;
			instance.inTransaction(() -> instance.get(JdbcFencingGuard.class)
				.recordCommit(name(keys.get(position)), new FencingToken(NEWER, "newer")));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> instance.inTransaction(() -> lock(instance, keys, () -> instance.add(1, 1))))
				.satisfies((refusal) -> assertThat(refusal.getNewest().value()).isEqualTo(NEWER));
			assertThat(instance.balance(1)).isZero();
		}

		/** UTF-8 sorts these two keys in the other order than Java does. */
		@ParameterizedTest
		@EnumSource
		void keysInOppositeOrderDoNotDeadlockWithSingleClaims(Surroundings surroundings) throws SQLException {
			String prefix = newKey();
			String first = prefix + Character.toString(0x1F600);
			String second = prefix + Character.toString(0xFF5E);
			lock(this.plain, List.of(first, second), Methods.NOTHING);
			try (Connection older = this.database.getConnection()) {
				older.setAutoCommit(false);
				lockRow(on(older), first);
				Caller caller = this.callers.start(() -> surroundings.run(this.plain,
						() -> lock(this.plain, List.of(second, first), Methods.NOTHING)));
				String waiting = this.engine.countWaitingSessions().replace("lock_entry", "lock_fence");
				Callers.soon().until(() -> this.observer.queryForObject(waiting, Integer.class) > 0);
				lockRow(on(older), second);
				older.commit();
				caller.assertSucceeds();
			}
		}

		@Test
		void borrowedKeyIsLeftOutAndTheOthersCanBeBorrowed() {
			Instance instance = this.marking;
			List<String> keys = newKeys(5);
			Methods methods = instance.methods();
			this.sent.clear();
			this.callers.complete(
					() -> methods.now(keys.get(2), () -> methods.inNewTransaction(() -> instance.get(Baskets.class)
						.hold(keys, () -> methods.inNewTransaction(() -> instance.add(1, 1))))));
			assertThat(instance.balance(1)).isOne();
			assertThat(this.sent.all()).anyMatch(Contract::isJoint);
		}

		@Test
		void transactionThatBeginsUnderABorrowedKeyClaimsThoseBeforeAndAfterIt() {
			Instance instance = this.marking;
			List<String> keys = newKeys(5);
			Methods methods = instance.methods();
			this.sent.clear();
			this.callers.complete(() -> methods.waiting(keys.get(2), () -> methods
				.withoutTransaction(() -> instance.get(Baskets.class).hold(keys, () -> instance.inTransaction(() -> {
					assertThat(this.sent.all()).filteredOn(Contract::isJoint).hasSize(2);
					instance.add(1, 1);
				})))));
			assertThat(instance.balance(1)).isOne();
		}

		private static boolean isJoint(String sql) {
			return sql.contains("unnest") || sql.contains("VALUES(token)");
		}

		@Test
		void successorEndsAStalledHolderOfAnyKey() {
			Instance successor = application();
			for (int position : List.of(0, 2)) {
				List<String> keys = knownKeys();
				Holder holder = this.callers.hold((pause) -> lock(this.marking, keys, () -> {
					this.marking.add(1, 100);
					pause.run();
					this.marking.add(1, 100);
				}));
				successor.expire(keys.get(position));
				this.callers.complete(() -> lock(successor, List.of("earlier", keys.get(position), "later"),
						() -> successor.increment(1)));
				holder.resumeAndFailWith(LockLostException.class);
			}
			assertThat(successor.balance(1)).isEqualTo(2);
		}

		@Test
		void timeoutNamesAllKeysAndThenTheBlockedOne() throws SQLException {
			Instance instance = application("lock.fencing.claim-timeout=1s", Instance.NO_TAKEOVERS);
			List<String> keys = knownKeys();
			try (Connection stalled = this.database.getConnection()) {
				stalled.setAutoCommit(false);
				lockRow(on(stalled), keys.get(1));
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> lock(instance, keys, Methods.NOTHING))
					.withMessageContainingAll(keys.toArray(String[]::new));
				this.sent.clear();
				assertThatExceptionOfType(LockUnavailableException.class)
					.isThrownBy(() -> lock(instance, keys, Methods.NOTHING))
					.withMessageStartingWith("'" + name(keys.get(1)) + "' could not be claimed");
				assertThat(this.sent.all()).anyMatch((sql) -> sql.contains("SKIP LOCKED")).noneMatch(Contract::isJoint);
				instance.methods().now(keys.get(2), Methods.NOTHING);
			}
			lock(instance, keys, Methods.NOTHING);
		}

		private static void assertStale(String key, Runnable call) {
			assertThatExceptionOfType(StaleFencingTokenException.class).isThrownBy(call::run)
				.satisfies((refusal) -> assertThat(refusal.getResource()).isEqualTo(name(key)));
		}

		private static void overtake(JdbcTemplate jdbc, String key) {
			assertThat(jdbc.update("UPDATE lock_fence SET token = ? WHERE resource = ?", NEWER, name(key))).isOne();
		}

		static void lockRow(JdbcTemplate jdbc, String key) {
			assertThat(
					jdbc.queryForList("SELECT token FROM lock_fence WHERE resource = ? FOR UPDATE NOWAIT", name(key)))
				.hasSize(1);
		}

		static void lock(Instance instance, List<String> keys, Runnable work) {
			instance.get(Baskets.class).change(keys, work);
		}

		static String name(String key) {
			return Instance.NAMESPACE + ":{" + key + "}";
		}

		/** Return three keys that have rows. */
		List<String> knownKeys() {
			List<String> keys = newKeys(3);
			lock(this.plain, keys, Methods.NOTHING);
			return keys;
		}

		private List<String> newKeys(int count) {
			return IntStream.range(0, count).mapToObj((index) -> newKey()).toList();
		}

	}

	/** The transaction around a call, and what it has done before. */
	enum Surroundings {

		NONE, EMPTY, WRITTEN, READ;

		void run(Instance instance, Runnable call) {
			if (this == NONE) {
				call.run();
				return;
			}
			instance.inTransaction(() -> {
				if (this == WRITTEN) {
					instance.add(2, 1);
				}
				else if (this == READ) {
					instance.balance(2);
				}
				call.run();
			});
		}

	}

	static class Baskets {

		@Transactional
		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS, waitTime = "5m")
		void change(List<String> keys, Runnable work) {
			work.run();
		}

		@DistributedLock(key = "#{#keys}", mode = LockMode.CORRECTNESS, waitTime = "5m")
		void hold(List<String> keys, Runnable work) {
			work.run();
		}

	}

}
