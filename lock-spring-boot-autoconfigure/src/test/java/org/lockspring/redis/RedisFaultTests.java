package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.backend.LockEntry.Renewal;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** What becomes of requests and replies on their way. */
@Tag("extended")
@UsesServer("redis")
class RedisFaultTests {

	private static final String NAME = "app:{k}";

	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private static final Duration LONG = Duration.ofSeconds(50);

	private RedisServer server;

	private FaultProxy proxy;

	/** Gives up soon, which a busy machine can cause too. */
	private RedisDriver.Process impatient;

	/** For requests that have to succeed at once. */
	private RedisDriver.Process patient;

	@BeforeEach
	void start() {
		this.server = RedisServer.start();
		this.proxy = FaultProxy.to(this.server);
		this.impatient = connect(TIMEOUT);
		this.patient = connect(Duration.ofSeconds(30));
		this.server.flush();
		this.server.command("CONFIG", "RESETSTAT");
	}

	/** Open the connection and let the server cache the scripts, before the fault. */
	private RedisDriver.Process connect(Duration timeout) {
		RedisDriver.Process process = RedisDriver.LETTUCE.process(this.proxy.port(), timeout);
		for (LockMode mode : LockMode.values()) {
			LockAttempt attempt = attempt(mode);
			await().pollDelay(Duration.ZERO)
				.ignoreExceptions()
				.until(() -> Entries.granted(process.backend(), attempt)
					.release()
					.toCompletableFuture()
					.join() == Ownership.HELD);
		}
		return process;
	}

	@AfterEach
	void stop() {
		this.impatient.close();
		this.patient.close();
		this.proxy.close();
		this.server.close();
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void lostReplyIsUnavailableAndTheUnknownGrantIsGivenBack(LockMode mode) {
		try (LockTemplate template = new LockTemplate(this.impatient.backend(), LongTtl.settings("app"))) {
			onlyAcquisitions(mode).swallowReplies(1);
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> template.acquireDetached(request(mode)))
				.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
			await().until(() -> this.proxy.swallowed() == 1);
			await().until(() -> !exists());
		}
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void lostReplyIsRetriedWithinTheWaitTime(LockMode mode) {
		LockTemplate template = new LockTemplate(this.impatient.backend(), LongTtl.settings("app"));
		onlyAcquisitions(mode).swallowReplies(1);
		String result = template.execute(LockRequest.of("k").withMode(mode).withWaitTime(LONG), (lease) -> {
			assertThat((String) this.server.command("GET", NAME)).isNotNull();
			return "done";
		});
		assertThat(result).isEqualTo("done");
		await().until(() -> this.proxy.swallowed() == 1);
		await().until(() -> !exists());
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void commandThatTheClientRepeatsAfterAReconnectIsGrantedOnceWithOneToken(LockMode mode) {
		LockAttempt attempt = attempt(mode);
		onlyAcquisitions(mode).cutAfterRequest();
		LockEntry lease = Entries.granted(this.patient.backend(), attempt);
		assertThat(this.proxy.cut()).isEqualTo(1);
		assertThat(this.server.command("GET", NAME))
			.isEqualTo((lease.fencingToken() != null) ? attempt.owner() + ":" + lease.fencingToken() : attempt.owner());
		if (lease.fencingToken() != null) {
			assertThat(this.server.command("GET", NAME + ":fence")).isEqualTo(lease.fencingToken().toString());
		}
		assertThat(lease.release()).succeedsWithin(LONG).isEqualTo(Ownership.HELD);
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void lateRequestLeavesNothingBehind(LockMode mode) {
		try (LockTemplate template = new LockTemplate(this.impatient.backend(), LongTtl.settings("app"))) {
			this.proxy.holdRequests();
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> template.acquireDetached(request(mode)));
			assertThat(exists()).isFalse();
			this.proxy.releaseRequests();
			// The clean-up follows on the same connection, behind the request itself
			await().until(() -> this.server.info("cmdstat_evalsha").contains("calls=") && !exists());
		}
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void lostReplyOfAReleaseNeverEndsTheNextLock(LockMode mode) {
		LockAttempt attempt = attempt(mode);
		LockEntry first = await().ignoreExceptions()
			.until(() -> Entries.granted(this.impatient.backend(), attempt), Objects::nonNull);
		this.proxy.onlyRequestsWith(attempt.owner()).swallowReplies(1);
		assertThat(first.release()).failsWithin(LONG);
		await().until(() -> !exists());
		LockEntry second = granted(this.patient, mode);
		await().ignoreExceptions().until(() -> first.release().toCompletableFuture().join() == Ownership.TAKEN);
		assertThat(Entries.renew(second, LONG)).isEqualTo(Ownership.HELD);
	}

	@Test
	void stoppedServerIsUnavailableAndTheLockIsFreeWhenItGoesOn() {
		this.server.pause();
		LockTemplate template = new LockTemplate(this.impatient.backend(), LongTtl.settings("app"));
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> template.acquire(LockRequest.of("k").withMode(LockMode.CORRECTNESS)));
		this.server.resume();
		await().until(() -> !exists());
		template.execute(LockRequest.of("k").withWaitTime(LONG), (lease) -> null);
	}

	@Test
	void restartedEmptyServerStillGivesLargerTokens() {
		long before = granted(this.patient, LockMode.CORRECTNESS).fencingToken().value();
		this.server.restart();
		LockTemplate template = new LockTemplate(this.impatient.backend(), LongTtl.settings("app"));
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withWaitTime(LONG);
		long after = template.execute(request, (lease) -> lease.fencingToken().value());
		assertThat(after).isGreaterThan(before);
	}

	@Test
	void interruptDuringTheRequestLeavesNothingBehindAndKeepsTheFlag() throws InterruptedException {
		this.proxy.holdRequests();
		LockTemplate template = new LockTemplate(this.impatient.backend(), LongTtl.settings("app"));
		boolean[] flag = new boolean[1];
		Throwable[] failure = new Throwable[1];
		Thread caller = new Thread(() -> {
			try {
				template.acquire(LockRequest.of("k").withWaitTime(LONG));
			}
			catch (LockNotAcquiredException | LockUnavailableException ex) {
				failure[0] = ex;
				flag[0] = Thread.currentThread().isInterrupted();
			}
		});
		caller.start();
		await().until(() -> this.proxy.held() >= 1);
		caller.interrupt();
		caller.join();
		assertThat(failure[0]).isNotNull();
		assertThat(flag[0]).isTrue();
		this.proxy.releaseRequests();
		await().until(() -> Long.valueOf(0).equals(this.server.command("DBSIZE")));
		template.execute(LockRequest.of("k").withWaitTime(LONG), (lease) -> null);
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void addressThatMovesToANewMasterIsFollowedWithoutARestart(LockMode mode) {
		try (RedisServer next = RedisServer.start()) {
			this.proxy.retarget(next.port());
			this.server.command("REPLICAOF", "127.0.0.1", String.valueOf(next.port()));
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> Entries.acquire(this.patient.backend(), attempt(mode)))
				.withMessageContaining("READONLY")
				.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
			LockAttempt attempt = attempt(mode);
			await().ignoreExceptions().until(() -> Entries.granted(this.patient.backend(), attempt), Objects::nonNull);
			assertThat(next.command("EXISTS", NAME)).isEqualTo(1L);
		}
	}

	@Test
	void addressThatMovesToANewMasterIsFollowedByRenewalsAlone() {
		try (RedisServer next = RedisServer.start("replicaof 127.0.0.1 " + this.server.port())) {
			Renewal renewal = new Renewal(granted(this.patient, LockMode.EFFICIENCY), LONG);
			await().until(() -> Long.valueOf(1).equals(next.command("EXISTS", NAME)));
			next.command("REPLICAOF", "NO", "ONE");
			this.proxy.retarget(next.port());
			this.server.command("REPLICAOF", "127.0.0.1", String.valueOf(next.port()));
			await().ignoreExceptions()
				.until(() -> this.patient.backend()
					.renewAll(List.of(renewal))
					.get(0)
					.toCompletableFuture()
					.join() == Ownership.HELD);
		}
	}

	@ParameterizedTest
	@EnumSource(LockMode.class)
	void timeOfALateReplyIsNotValid(LockMode mode) {
		Duration late = TIMEOUT.dividedBy(2);
		this.proxy.delayReplies(late);
		// Short, so that the allowance for clocks that run apart is less than the delay
		Duration ttl = Duration.ofSeconds(5);
		try (LockTemplate template = new LockTemplate(this.patient.backend(), LongTtl.settings("app"));
				LockLease lease = template.acquireDetached(request(mode).withTtl(ttl))) {
			assertThat(lease.remaining()).isLessThan(ttl.minus(late));
			lease.extend(ttl.multipliedBy(2));
			assertThat(lease.remaining()).isBetween(ttl, ttl.multipliedBy(2).minus(late));
		}
	}

	private static LockRequest request(LockMode mode) {
		return LockRequest.of("k").withMode(mode).withAutoRenew(false);
	}

	private FaultProxy onlyAcquisitions(LockMode mode) {
		return (mode == LockMode.EFFICIENCY) ? this.proxy.onlyRequestsWith("SET")
				: this.proxy.onlyRequestsWith(LockScript.ACQUIRE_FENCED.getSha1());
	}

	private boolean exists() {
		return Long.valueOf(1).equals(this.server.command("EXISTS", NAME));
	}

	private static LockEntry granted(RedisDriver.Process process, LockMode mode) {
		return Entries.granted(process.backend(), attempt(mode));
	}

	private static LockAttempt attempt(LockMode mode) {
		return new LockAttempt(NAME, UUID.randomUUID().toString(), mode, LongTtl.VALUE, "'k'");
	}

}
