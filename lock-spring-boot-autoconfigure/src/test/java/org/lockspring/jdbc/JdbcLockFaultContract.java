package org.lockspring.jdbc;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * What becomes of locks when the database, or the way to it, fails.
 */
@ExtendWith(OutputCaptureExtension.class)
abstract class JdbcLockFaultContract {

	/** Longer than a database without a fault stands still on a busy machine. */
	static final Duration TIMEOUT = Duration.ofSeconds(3);

	private static final Duration LONG = Duration.ofMinutes(10);

	private static final LockRequest REQUEST = LockRequest.of("k")
		.withMode(LockMode.CORRECTNESS)
		.withWaitTime(Duration.ofMinutes(1));

	private static final LockRequest ONCE = REQUEST.withWaitTime(Duration.ZERO).withAutoRenew(false);

	private final List<AutoCloseable> opened = new ArrayList<>();

	private FaultProxy proxy;

	/** Works past the proxy. */
	private JdbcLockBackend direct;

	private JdbcLockBackend backend;

	private LockTemplate template;

	private boolean paused;

	abstract int port();

	/** The database of this test through a port. */
	abstract DataSource database(int port);

	abstract String platform();

	abstract void pause();

	abstract void resume();

	abstract void crash();

	@BeforeEach
	void connect() {
		JdbcLockBackendContract.createTable(database(port()), platform());
		this.proxy = open(FaultProxy.to("127.0.0.1", port()));
		this.direct = backend(port());
		this.backend = backend(this.proxy.port());
		this.template = open(new LockTemplate(this.backend, LongTtl.settings("app")));
	}

	private JdbcLockBackend backend(int port) {
		HikariDataSource pool = new HikariDataSource();
		pool.setDataSource(database(port));
		pool.setMaximumPoolSize(4);
		pool.setMinimumIdle(1);
		pool.setConnectionTimeout(TIMEOUT.toMillis());
		pool.setValidationTimeout(1000);
		JdbcLockBackend created = open(new JdbcLockBackend(open(pool), Duration.ofDays(7), TIMEOUT));
		// Connects, for which drivers have time-outs of their own
		created.requireTable();
		return created;
	}

	private <T extends AutoCloseable> T open(T closeable) {
		this.opened.add(0, closeable);
		return closeable;
	}

	@AfterEach
	void close() throws Exception {
		if (this.paused) {
			resume();
		}
		this.proxy.heal();
		this.proxy.cutAll();
		for (AutoCloseable closeable : this.opened) {
			closeable.close();
		}
	}

	private static LockAttempt attempt() {
		return new LockAttempt("app:{k}", UUID.randomUUID().toString(), LockMode.CORRECTNESS, LONG, "'k'");
	}

	private static Optional<LockEntry> tryAcquire(JdbcLockBackend backend) {
		return Entries.ifFree(backend, attempt());
	}

	private static void assertUnavailable(LockTemplate template) {
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> template.acquireDetached(ONCE))
			.withMessageContaining("'k'")
			.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
	}

	private void awaitFree() {
		await().atMost(1, TimeUnit.MINUTES).until(() -> tryAcquire(this.direct).isPresent());
	}

	@Test
	void grantThatNobodyLearnedOfIsGivenBack() {
		this.proxy.onlyRequestsWith("INTO lock_entry").swallowReplies(1);
		assertUnavailable(this.template);
		assertThat(this.proxy.swallowed()).isEqualTo(1);
		awaitFree();
	}

	@Test
	void grantThatComesAfterItsCallerHasGoneIsGivenBack() {
		this.proxy.onlyRequestsWith("INTO lock_entry").holdRequests();
		assertUnavailable(this.template);
		LockEntry other = tryAcquire(this.direct).orElseThrow();
		assertThat(other.release()).isCompletedWithValue(Ownership.HELD);
		this.proxy.releaseRequests();
		awaitFree();
	}

	@Test
	void lostReplyOfAReleaseNeverEndsTheNextLock() {
		LockEntry first = tryAcquire(this.backend).orElseThrow();
		this.proxy.onlyRequestsWith("expires_at = 0").swallowReplies(1);
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(first::release);
		LockEntry second = tryAcquire(this.direct).orElseThrow();
		await().ignoreExceptions().until(() -> first.release().toCompletableFuture().join() == Ownership.TAKEN);
		assertThat(Entries.renew(second, LONG)).isEqualTo(Ownership.HELD);
	}

	@Test
	void releaseWhoseConnectionBrokeIsMadeUpForWhenTheDatabaseIsBack(CapturedOutput output) {
		LockLease lease = this.template.acquireDetached(ONCE);
		this.proxy.blackhole();
		lease.close();
		assertThat(output).contains("could not be released");
		this.proxy.cutAll();
		this.proxy.heal();
		awaitFree();
	}

	@Test
	@Tag("slow")
	void holderWhoseConnectionsAreCutKeepsItsLock() {
		this.template.execute(REQUEST.withTtl(Duration.ofSeconds(10)), (lease) -> {
			this.proxy.cutAll();
			await().until(() -> this.template.locks().get(0).renewals() > 0);
			assertThat(lease.isValid()).isTrue();
			assertThat(tryAcquire(this.direct)).isEmpty();
			// From here on, only the release frees the lock
			await().ignoreException(LockUnavailableException.class).untilAsserted(() -> lease.extend(LongTtl.VALUE));
			return null;
		});
		awaitFree();
	}

	@Test
	void partitionedHolderLosesItsLockAndTheNextOneGetsItWhenTheDatabaseIsBack() {
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.template.execute(REQUEST.withTtl(Duration.ofSeconds(1)), (lease) -> {
				this.proxy.blackhole();
				await().until(() -> !lease.isValid());
				// The entry ends a little later than the lease of its holder
				awaitFree();
				return null;
			}));
		assertUnavailable(this.template);
		this.proxy.heal();
		await().ignoreExceptions()
			.atMost(20, TimeUnit.SECONDS)
			.until(() -> Entries.acquire(this.backend, attempt()) instanceof Acquisition.Busy);
	}

	@Test
	void stoppedDatabaseIsUnavailableInTimeAndTheHolderLearnsOfItsLoss() {
		LockTemplate other = open(new LockTemplate(this.direct, LongTtl.settings("app")));
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> this.template.execute(REQUEST.withTtl(Duration.ofSeconds(1)), (lease) -> {
				stop();
				CompletableFuture<Void> call = CompletableFuture.runAsync(() -> assertUnavailable(other));
				try {
					assertThat(call).succeedsWithin(TIMEOUT.multipliedBy(5));
				}
				catch (AssertionError ex) {
					// Else nothing ends
					goOn();
					throw ex;
				}
				assertThat(lease.isValid()).isFalse();
				return null;
			}));
		goOn();
		awaitFree();
	}

	@Test
	void waiterOutlivesAStopOfTheDatabase() throws Exception {
		LockEntry holder = tryAcquire(this.direct).orElseThrow();
		CompletableFuture<String> waiter = CompletableFuture
			.supplyAsync(() -> this.template.execute(REQUEST, (lease) -> "done"));
		await().pollDelay(Duration.ofMillis(300)).until(() -> !waiter.isDone());
		stop();
		await().pollDelay(TIMEOUT.multipliedBy(2)).until(() -> !waiter.isDone());
		goOn();
		await().ignoreExceptions().until(() -> holder.release().toCompletableFuture().join() != Ownership.TAKEN);
		assertThat(waiter.get(1, TimeUnit.MINUTES)).isEqualTo("done");
	}

	@Test
	void crashOfTheDatabaseEndsNoLockAndTokensRise() {
		LockEntry lease = tryAcquire(this.backend).orElseThrow();
		crash();
		await().ignoreExceptions().atMost(1, TimeUnit.MINUTES).until(() -> tryAcquire(this.direct).isEmpty());
		await().ignoreExceptions().until(() -> Entries.renew(lease, LONG) == Ownership.HELD);
		assertThat(lease.release()).isCompletedWithValue(Ownership.HELD);
		LockEntry next = tryAcquire(this.direct).orElseThrow();
		assertThat(next.fencingToken().isNewerThan(lease.fencingToken())).isTrue();
	}

	private void stop() {
		this.paused = true;
		pause();
	}

	private void goOn() {
		resume();
		this.paused = false;
	}

}
