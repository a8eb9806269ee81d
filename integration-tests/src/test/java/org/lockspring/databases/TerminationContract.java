package org.lockspring.databases;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.databases.Callers.Caller;
import org.lockspring.databases.Callers.Holder;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;

/** The main path of a termination, for servers and proxies that get no full contract. */
@ExtendWith(OutputCaptureExtension.class)
abstract class TerminationContract extends DatabaseFixture {

	final Statements sent = new Statements();

	Instance stalled;

	Instance successor;

	TerminationContract(Engine engine) {
		super(engine);
	}

	@BeforeAll
	void startApplications() {
		this.stalled = withDefaults(Disguise.pool(this.database, this.sent));
		this.successor = withDefaults(Disguise.pool(this.database, this.sent));
	}

	@Test
	void innerTransactionThatHasPassedItsLastCheckCannotCommitOverTheSuccessor(CapturedOutput output) {
		String key = newKey();
		double before = terminations();
		Holder holder = stall(key,
				(pause) -> this.stalled.methods().now(key, () -> this.stalled.methods().inNewTransaction(() -> {
					this.stalled.add(1, 10);
					this.sent.before("COMMIT", pause);
				})));
		this.callers.complete(() -> this.successor.methods().waitingWithTimeout(key, () -> {
			assertThat(this.successor.balance(1)).isZero();
			holder.resumeAndFailWith(LockOutcomeUnknownException.class);
			this.successor.add(1, 1);
		}));
		assertThat(this.successor.balance(1)).isOne();
		assertThat(terminations()).isEqualTo(before + 2);
		assertThat(output).containsPattern("WARN.*" + key + ".*has ended the database connection");
	}

	@Test
	void nextUserOfTheConnectionIsSparedIfTheSuccessorStallsBeforeTheTermination() {
		String key = newKey();
		Holder holder = stall(key, (pause) -> this.stalled.methods().now(key, pause));
		Holder late = stallBeforeTermination(key, () -> this.successor.increment(1));
		holder.commit();
		// One of them gets the holder's connection, unless that was discarded
		List<Holder> users = Stream.generate(() -> this.callers.hold((pause) -> this.stalled.inTransaction(() -> {
			this.stalled.balance(2);
			pause.run();
			this.stalled.add(2, 1);
		}))).limit(Math.max(1, this.stalled.dataSource().getHikariPoolMXBean().getTotalConnections())).toList();
		late.commit();
		users.forEach(Holder::commit);
		assertThat(this.successor.balance(2)).isEqualTo(users.size());
	}

	@Test
	void holderIsEndedOnceTheCallbacksOfItsInnerTransactionsHaveReturned() {
		Methods methods = this.stalled.methods();
		String audited = newKey();
		Holder request = stall(audited, (pause) -> methods.waitingForBoth(audited, newKey(), () -> {
			innerWithCallback(true, Methods.NOTHING);
			pause.run();
		}));
		// As the guide runs Spring Batch, whose chunks have callbacks
		String chunked = newKey();
		Holder job = stall(chunked, (pause) -> methods.once(chunked, () -> methods.withoutTransaction(() -> {
			innerWithCallback(true, Methods.NOTHING);
			innerWithCallback(true, Methods.NOTHING);
			this.stalled.inTransaction(pause);
		})));
		assertEnded(Map.of(audited, request, chunked, job));
	}

	/** Take each key over from a holder that has committed, or begun to. */
	void assertEnded(Map<String, Holder> holders) {
		List<Caller> successors = holders.keySet()
			.stream()
			.map((key) -> this.callers.start(() -> this.successor.methods().now(key, Methods.NOTHING)))
			.toList();
		assertThat(successors).allSatisfy(Caller::assertSucceeds);
		holders.values().forEach((holder) -> holder.resumeAndFailWith(LockOutcomeUnknownException.class));
	}

	void innerWithCallback(boolean commits, Runnable callback) {
		TransactionSynchronization listener = new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				callback.run();
			}

		};
		this.stalled.methods().inNewTransaction(() -> {
			TransactionSynchronizationManager.registerSynchronization(listener);
			if (!commits) {
				TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
			}
		});
	}

	/** Start an instance that asks for takeovers, and so reports what prevents them. */
	Instance terminating(HikariDataSource pool, String... properties) {
		return withDefaults(pool,
				StringUtils.addStringToArray(properties, "lock.fencing.jdbc.terminate-stale-transactions=true"));
	}

	private Instance withDefaults(HikariDataSource pool, String... properties) {
		Instance instance = closeAtTheEnd(
				new Instance(pool, "jdbc", StringUtils.addStringToArray(properties, "lock.fencing.claim-timeout=1s")));
		// From its second call on, a method claims only in its transaction
		instance.methods().now(newKey(), Methods.NOTHING);
		instance.methods().waitingWithTimeout(newKey(), Methods.NOTHING);
		return instance;
	}

	/** Let a call pause, and lose its lock unnoticed. */
	Holder stall(String key, Consumer<Runnable> call) {
		Holder holder = this.callers.hold(call);
		this.successor.expire(key);
		return holder;
	}

	Holder stallBeforeTermination(String key, Runnable work) {
		return this.callers.hold((pause) -> {
			this.sent.before((this.engine == Engine.POSTGRESQL) ? "pg_terminate_backend" : "KILL CONNECTION", pause);
			this.successor.methods().waitingWithTimeout(key, work);
		});
	}

	double terminations() {
		return this.successor.get(MeterRegistry.class)
			.find("lock.hold.termination")
			.counters()
			.stream()
			.mapToDouble(Counter::count)
			.sum();
	}

}
