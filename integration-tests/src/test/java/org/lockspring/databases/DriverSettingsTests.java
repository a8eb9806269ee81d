package org.lockspring.databases;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.LockLostException;
import org.lockspring.LockUnavailableException;
import org.lockspring.WorkAlreadyDoneException;
import org.lockspring.databases.Callers.Holder;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.TransientDataAccessException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A short contract for the settings that change how a driver sends statements. */
@Tag("slow")
class DriverSettingsTests {

	private static final String TERMINATES = "lock.fencing.jdbc.terminate-stale-transactions=true";

	/** The host {@code a} is the primary, and {@code b} a standby. */
	private static final String SETTINGS = """
			usual ended  jdbc:mysql://a/bank?useServerPrepStmts=true&cachePrepStmts=true&useLocalSessionState=true&rewriteBatchedStatements=true&cacheResultSetMetadata=true&cacheServerConfiguration=true&elideSetAutoCommits=true
			full  ended  jdbc:mysql://a/bank?useCursorFetch=true&defaultFetchSize=10
			full  ended  jdbc:mysql://a/bank?useAffectedRows=true&useLocalTransactionState=true&allowMultiQueries=true
			full  ended  jdbc:mysql://a/bank?compensateOnDuplicateKeyUpdateCounts=true
			full  ended  jdbc:mysql://a/bank?autoReconnect=true&reconnectAtTxEnd=true
			full  ended  jdbc:mysql://a/bank?enableQueryTimeouts=false&sessionVariables=innodb_lock_wait_timeout=1
			full  spared jdbc:mysql://a/bank?queryTimeoutKillsConnection=true
			full  ended  jdbc:mysql://a,b/bank?failOverReadOnly=false&sslMode=DISABLED
			full  ended  jdbc:mysql:loadbalance://a,a/bank
			full  ended  jdbc:mysql:replication://a,b/bank?sslMode=DISABLED
			full  ended  jdbc:mariadb://a,b/bank
			full  ended  jdbc:mariadb://a/bank?useServerPrepStmts=true&useBulkStmts=true
			full  ended  jdbc:mariadb://a/bank?useAffectedRows=true&rewriteBatchedStatements=true&useLocalSessionState=true&disablePipeline=true
			usual ended  jdbc:mariadb:sequential://a/bank
			full  spared jdbc:mariadb:sequential://a/bank?transactionReplay=true
			full  ended  jdbc:mariadb:loadbalance://a/bank
			full  ended  jdbc:mariadb:replication://a/bank
			full  spared jdbc:mariadb:sequential://a,b/bank
			usual spared jdbc:mariadb:sequential://a,b/bank?transactionReplay=true
			full  spared jdbc:mariadb:loadbalance://a,a/bank
			full  spared jdbc:mariadb:replication://a,b/bank
			usual ended  jdbc:postgresql://a/bank?reWriteBatchedInserts=true&prepareThreshold=0
			full  ended  jdbc:postgresql://a/bank?prepareThreshold=1&defaultRowFetchSize=10
			full  ended  jdbc:postgresql://a/bank?preferQueryMode=simple
			full  ended  jdbc:postgresql://a/bank?stringtype=unspecified
			full  ended  jdbc:postgresql://a/bank?autosave=always&cleanupSavepoints=true
			full  ended  jdbc:postgresql://a/bank?autosave=conservative
			full  ended  jdbc:postgresql://a,b/bank?targetServerType=primary
			""";

	@Nested
	@UsesServer("mysql")
	class MySql extends Contract {

		MySql() {
			super(Engine.MYSQL);
		}

	}

	@Nested
	@UsesServer("mariadb")
	class MariaDb extends Contract {

		MariaDb() {
			super(Engine.MARIADB);
		}

	}

	@Nested
	@UsesServer("postgresql")
	class Postgres extends Contract {

		Postgres() {
			super(Engine.POSTGRESQL);
		}

	}

	@ExtendWith(OutputCaptureExtension.class)
	abstract static class Contract extends DatabaseFixture {

		/** Outlasts a mark and an exemption that each wait for a second. */
		private static final Duration BACKUP = Duration.ofSeconds(3);

		Contract(Engine engine) {
			super(engine);
		}

		Stream<Arguments> settings() {
			return SETTINGS.lines()
				.map((line) -> line.split(" +", 3))
				.filter((row) -> row[2].startsWith("jdbc:" + this.engine.name().toLowerCase(Locale.ROOT)))
				.filter((row) -> Repetitions.isFull() || row[0].equals("usual"))
				.map((row) -> Arguments.of(row[2], row[1].equals("spared")));
		}

		@ParameterizedTest(name = "{0}")
		@MethodSource("settings")
		void healthyCallCommitsAndStaleWriteDoesNot(String url) {
			try (Instance plain = new Instance(Instance.pool(withUrl(url), 4), "jdbc", Instance.NO_TAKEOVERS);
					Instance terminating = new Instance(Instance.pool(withUrl(url), 4), "jdbc", TERMINATES)) {
				String key = newKey();
				String job = newKey();
				for (Instance instance : List.of(plain, plain, terminating, terminating)) {
					instance.methods().waiting(key, () -> instance.increment(1));
				}
				plain.methods().once(job, () -> plain.increment(1));
				assertThatExceptionOfType(WorkAlreadyDoneException.class)
					.isThrownBy(() -> terminating.methods().once(job, () -> terminating.increment(1)));
				overtake(plain, terminating);
				overtake(terminating, plain);
				assertThat(plain.balance(1)).isEqualTo(25);
				CleanedTable.assertCleanups(plain.dataSource(), this.observer);
			}
		}

		private void overtake(Instance stale, Instance successor) {
			String key = newKey();
			Holder holder = this.callers.hold((pause) -> stale.methods().skipIfBusy(key, () -> {
				pause.run();
				stale.inTransaction(() -> stale.add(1, 100));
			}));
			successor.expire(key);
			successor.methods().now(key, () -> successor.add(1, 10));
			holder.resumeAndFailWith(StaleFencingTokenException.class);
		}

		@ParameterizedTest(name = "{0}")
		@MethodSource("settings")
		void stalledHolderIsEndedOrSparedAndStaysOnThePrimary(String url, boolean spared, CapturedOutput output) {
			boolean reconnects = url.matches("jdbc:mariadb:\\w+://.*");
			AtomicInteger onStandby = new AtomicInteger();
			String[] properties = { TERMINATES, "lock.fencing.claim-timeout=2s", "lock.on-mistake=fail" };
			try (FaultProxy primary = FaultProxy.to("127.0.0.1", port());
					FaultProxy standby = FaultProxy.to("127.0.0.1", port());
					Instance stalled = new Instance(Instance.pool(withUrl(url, primary.port(), standby.port()), 4),
							"jdbc", properties);
					Instance successor = new Instance(Instance.pool(withUrl(url), 4), "jdbc", properties)) {
				standby.only((request) -> new String(request, StandardCharsets.UTF_8).contains("UPDATE account")
						&& onStandby.incrementAndGet() > 0);
				// From its second call on, a method claims only in its transaction
				successor.methods().now(newKey(), Methods.NOTHING);
				String key = newKey();
				Holder holder = this.callers.hold((pause) -> stalled.methods().now(key, () -> {
					pause.run();
					if (reconnects && !spared) {
						// The holder ignores the error, and its next statement succeeds
						assertThatExceptionOfType(TransientDataAccessException.class)
							.isThrownBy(() -> stalled.add(1, 1));
					}
					stalled.add(1, 1);
				}));
				successor.expire(key);
				Callers.Caller next = this.callers
					.start(() -> successor.methods().now(key, () -> successor.add(1, 10)));
				if (spared) {
					next.assertFailsWith(LockUnavailableException.class);
					holder.commit();
				}
				else {
					next.assertSucceeds();
					holder.resumeAndFailWith(reconnects ? StaleFencingTokenException.class : LockLostException.class);
				}
				IntStream.range(0, 5).forEach((i) -> stalled.methods().now(newKey(), () -> stalled.add(1, 100)));
				assertThat(stalled.balance(1)).isEqualTo(spared ? 501 : 510);
				assertThat(onStandby).hasValue(0);
				assertThat(output.getAll()
					.lines()
					.filter((line) -> line.matches(".*WARN.*LockMistakes.*this instance is spared.*")))
					.hasSize(spared ? 2 : 0);
			}
		}

		@ParameterizedTest(name = "{0}")
		@MethodSource("settings")
		void callsWaitForABackup(String url) throws Exception {
			try (Instance instance = new Instance(Instance.pool(withUrl(url), 8), "memory", TERMINATES,
					"lock.fencing.claim-timeout=1m")) {
				Methods methods = instance.methods();
				methods.now(newKey(), Methods.NOTHING);
				List<Holder> calls = new ArrayList<>();
				calls.add(this.callers.hold((pause) -> {
					pause.run();
					methods.now(newKey(), () -> instance.add(1, 1));
				}));
				calls.add(this.callers.hold((pause) -> {
					pause.run();
					methods.skipIfBusy(newKey(), () -> instance.inTransaction(() -> instance.add(2, 1)));
				}));
				calls.add(this.callers.hold((pause) -> methods.now(newKey(), () -> methods.inNewTransaction(() -> {
					instance.add(3, 1);
					pause.run();
				}))));
				try (Connection backup = this.database.getConnection()) {
					backup.setAutoCommit(false);
					// As pg_dump, whose lock lets writers pass, and as mysqldump
					boolean blocks = this.engine != Engine.POSTGRESQL;
					on(backup).execute(
							blocks ? "FLUSH TABLES WITH READ LOCK" : "LOCK lock_fence, account IN ACCESS SHARE MODE");
					calls.forEach(blocks ? (call) -> call.succeeds().complete(true) : Holder::commit);
					Thread.sleep(blocks ? BACKUP.toMillis() : 0);
				}
				calls.forEach(Holder::commit);
				assertThat(Stream.of(1, 2, 3).map(instance::balance)).containsOnly(1);
			}
		}

	}

}
