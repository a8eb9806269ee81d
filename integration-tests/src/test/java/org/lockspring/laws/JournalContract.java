package org.lockspring.laws;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Journal.Setup;
import org.lockspring.testing.CheckedThread;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.awaitility.Awaitility.await;

/** The three laws for each entry point, transaction and data access library. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class JournalContract {

	private static final LockRequest REQUEST = LockRequest.of(Journal.KEY).withMode(LockMode.CORRECTNESS);

	private final Database database;

	private final JournalPrograms programs;

	private final int count;

	JournalContract(Database database, int count) {
		this.database = database;
		this.programs = new JournalPrograms(database);
		this.count = count;
	}

	@AfterEach
	void settle() {
		this.programs.settle();
	}

	@AfterAll
	void close() {
		this.programs.close();
	}

	@Test
	void generatedProgramsKeepTheLaws() {
		assertThat(new ProgramSearch<>(this.programs).assertLawsHold(this.database, this.count))
			.containsKeys("transparent", "serial", "outcome unknown", "lost, nothing committed");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			MYBATIS OUTER READ_COMMITTED: READ RIVAL [ WRITE ] | serial
			MYBATIS AFTER_COMMIT: READ RIVAL [ WRITE ] | serial
			MYBATIS TRANSACTION OUTER READ_COMMITTED: READ RIVAL [ WRITE ] | serial
			TRANSACTION LISTENER: [ WRITE THROW ] | transparent
			TRANSACTION NO_AUTO_COMMIT LISTENER: [ WRITE ] | transparent
			TRANSACTION LISTENER: WRITE [ WRITE ] | transparent
			ONCE LISTENER: [ WRITE THROW ] | transparent
			JPA ONCE LISTENER: [ WRITE ] | transparent
			JPA TRANSACTION AFTER_COMMIT: [ WRITE ] | transparent
			LISTENER: [ WRITE ] RIVAL | serial
			AFTER_COMMIT: [ LOSE WRITE_NEW RIVAL WRITE ] | outcome unknown
			WITH AFTER_COMMIT: LOSE RIVAL [ WRITE ] | lost, nothing committed
			LEADER OUTER: LOSE RIVAL [ WRITE ] | skipped: not the leader
			WITH OUTER: LOSE RIVAL [ WRITE ] | lost, nothing committed
			LATER_CALL OVERTAKEN REQUIRED: [ ] | lost, nothing committed
			LOCKED_TRANSACTION OVERTAKEN REQUIRED: [ WRITE ] | lost, nothing committed
			OPEN_IN_VIEW LOCKED_TRANSACTION REQUIRED: READ RIVAL [ WRITE ] | serial
			TRANSACTION LOCKED_TRANSACTION REQUIRED: [ WRITE ROLLBACK_ONLY ] | transparent
			: [ READ LOSE RIVAL_NEW WRITE ] | lost, nothing committed
			SENDER: LOSE RIVAL_NEW [ WRITE ] | lost, nothing committed
			ALL_GUARDS: [ WRITE_REDIS LOSE RIVAL WRITE_REDIS ] | outcome unknown
			ALL_GUARDS: [ LOSE RIVAL WRITE_REDIS ] | lost, nothing committed
			ALL_GUARDS REQUIRED: [ WRITE_REDIS REVOKE ] | outcome unknown
			ALL_GUARDS: [ READ LOSE RIVAL WRITE ] | lost, nothing committed
			ALL_GUARDS: [ LOSE RIVAL WRITE_SECOND ] | lost, nothing committed
			: [ READ LOSE RIVAL STATEMENT ] | lost, nothing committed
			EFFICIENCY: [ READ REVOKE RIVAL STATEMENT ] | lost, nothing committed
			EFFICIENCY: [ STATEMENT REVOKE STATEMENT ] | outcome unknown
			SYNCHRONIZATION: READ [ READ LOSE RIVAL STATEMENT ] | lost, nothing committed
			JOOQ OVERTAKEN SYNCHRONIZATION: READ [ STATEMENT ] | lost, nothing committed
			MYBATIS SYNCHRONIZATION: READ RIVAL [ STATEMENT ] READ | serial
			OUTER: [ WRITE_NEW REVOKE ] | outcome unknown
			WITH: [ WRITE LOSE RIVAL WRITE_NEW ] | outcome unknown
			ONCE REQUIRED: [ ROLLBACK_ONLY ] | transparent
			OUTER REQUIRES_NEW: [ WRITE ] WRITE | transparent
			JPA FIRST_SUSPENDING OUTER REQUIRES_NEW REPEATABLE_READ: READ RIVAL [ WRITE ] RIVAL | serial
			OPEN_IN_VIEW LATER_SUSPENDING OUTER REQUIRES_NEW: READ RIVAL [ WRITE ] | serial
			MYBATIS FIRST_SUSPENDING READ_ONLY REQUIRES_NEW: READ RIVAL [ WRITE ] | serial
			JPA LATER_SUSPENDING LISTENER REQUIRES_NEW: READ RIVAL [ WRITE ] | serial
			LATER_SUSPENDING OVERTAKEN OUTER REQUIRES_NEW: [ WRITE ] | lost, nothing committed
			TRANSACTION OUTER REQUIRES_NEW: [ WRITE ] WRITE | transparent
			ALL_GUARDS ONCE SERIALIZABLE: [ WRITE_SECOND WRITE_NEW ] | transparent
			REGISTRY OUTER: [ WRITE_NEW REVOKE WRITE_NEW ]           | outcome unknown
			JPA TRANSACTION LISTENER: WRITE [ WRITE ] OTHER_LOCK     | limit: own write, refused
			""")
	void aShrunkProgramKeepsTheLaws(String program, String verdict) {
		assertThat(this.programs.check(program)).isEqualTo(Verdict.holds(verdict));
	}

	@Test
	void aLeaderInAnOpenTransactionBlocksItsRivalOrIsEnded() {
		// H2 has no takeovers
		aShrunkProgramKeepsTheLaws("LEADER OUTER: [ READ LOSE RIVAL WRITE ]",
				(this.database == Database.H2) ? "serial" : "lost, nothing committed");
	}

	@Test
	void aLossAfterACommitDoesNotDenyThatItWasFenced() {
		JournalRival rival = freshRival();
		JournalInstance instance = this.programs.instance(Backend.REDIS, Setup.DEFAULTS, false);
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> instance.locks().execute(REQUEST, (lease) -> {
				append(instance, Propagation.REQUIRED, "a");
				rival.evict(Backend.REDIS);
				return true;
			}))
			.withMessageContaining("Fenced transactions that it has committed are valid");
		assertThat(rival.journals()).startsWith("a");
	}

	@Test
	void anInnerCommitIsProtectedBeforeItsTokenIsClaimedAgain() {
		JournalRival rival = freshRival();
		JournalInstance older = this.programs.instance(Backend.REDIS, Setup.DEFAULTS, false);
		JournalInstance newer = rival.instance();
		try (LockLease stale = older.locks().acquireDetached(REQUEST)) {
			rival.evict(Backend.REDIS);
			newer.get(JournalApplication.Declaring.class).correct(() -> {
				append(newer, Propagation.REQUIRES_NEW, "0");
				// What the database does if this process crashes
				new JdbcTemplate(newer.get(DataSource.class)).execute("ROLLBACK");
				start(() -> {
					try (CurrentLock.Scope scope = CurrentLock.attach(stale)) {
						assertThatExceptionOfType(StaleFencingTokenException.class)
							.isThrownBy(() -> append(older, Propagation.REQUIRED, "a"));
					}
				}).assertSucceeds();
			});
		}
		assertThat(rival.journals()).startsWith("0");
	}

	@Test
	void aLeaseThatOutlivesARollbackStaysClaimed() {
		JournalRival rival = freshRival();
		JournalInstance older = this.programs.instance(Backend.REDIS, Setup.DEFAULTS, false);
		try (LockLease stale = older.locks().acquireDetached(REQUEST)) {
			rival.evict(Backend.REDIS);
			try (LockLease newer = rival.instance().transaction(Propagation.REQUIRED).execute((status) -> {
				status.setRollbackOnly();
				return rival.instance().locks().acquire(REQUEST);
			})) {
				assertThatExceptionOfType(StaleFencingTokenException.class)
					.isThrownBy(() -> older.get(JdbcFencingGuard.class).claim(stale.name(), stale.fencingToken()));
			}
		}
	}

	@Test
	void aMethodWhoseClaimTimesOutDoesNotRun() {
		JournalRival rival = freshRival();
		JournalInstance other = this.programs.instance(Backend.REDIS, Setup.DEFAULTS, false);
		AtomicBoolean ran = new AtomicBoolean();
		String name = other.locks().execute(REQUEST, LockLease::name);
		other.settle();
		// No takeover ends a transaction that holds no lock
		other.transaction(Propagation.REQUIRED).executeWithoutResult((status) -> {
			assertThat(new JdbcTemplate(other.get(DataSource.class))
				.queryForList("SELECT token FROM lock_fence WHERE resource = ? FOR UPDATE", name)).hasSize(1);
			start(() -> assertThatRuntimeException()
				.isThrownBy(() -> rival.instance().get(JournalApplication.Declaring.class).correct(() -> ran.set(true)))
				.isInstanceOfAny(LockUnavailableException.class, DataAccessException.class)).assertSucceeds();
		});
		assertThat(ran).isFalse();
	}

	@ParameterizedTest
	@CsvSource({ "JDBC_TEMPLATE, false", "JDBC_TEMPLATE, true", "JPA, false", "JPA, true" })
	void twoJobsOfOneLeaderUpdateOneRow(Access access, boolean claimantWritesFirst) {
		JournalRival rival = freshRival();
		JournalInstance instance = this.programs.instance(Backend.REDIS, Setup.DEFAULTS, access == Access.JPA);
		CompletableFuture<Boolean> claimed = new CompletableFuture<>();
		CompletableFuture<Boolean> written = new CompletableFuture<>();
		Runnable first = () -> {
			instance.rows(Access.JDBC_TEMPLATE).write(1, "first");
			written.complete(true);
			await().until(rival::seesWaitingUpdate);
		};
		Runnable second = () -> {
			written.join();
			instance.rows(access).write(1, "second");
		};
		instance.lead();
		CheckedThread claimant = job(instance, () -> {
			claimed.complete(true);
			(claimantWritesFirst ? first : second).run();
		});
		assertThat(claimed).succeedsWithin(Duration.ofMinutes(1));
		job(instance, claimantWritesFirst ? second : first).assertSucceeds();
		claimant.assertSucceeds();
		assertThat(rival.journals()).startsWith("second");
	}

	private static CheckedThread job(JournalInstance instance, Runnable work) {
		return start(() -> instance.get(JournalApplication.Leader.class)
			.lead(() -> instance.transaction(Propagation.REQUIRED).executeWithoutResult((status) -> work.run())));
	}

	private static CheckedThread start(Runnable task) {
		CheckedThread thread = new CheckedThread(task);
		thread.start();
		return thread;
	}

	private JournalRival freshRival() {
		JournalRival rival = this.programs.rival(Backend.REDIS, false);
		rival.reset();
		return rival;
	}

	private static void append(JournalInstance instance, Propagation propagation, String letter) {
		instance.transaction(propagation)
			.executeWithoutResult((status) -> instance.rows(Access.JDBC_TEMPLATE).append(1, letter));
	}

}
