package org.lockspring.etcd;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.etcd.jetcd.KeyValue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.TokenCounter;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.testing.Entries;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Lost and late requests and replies, and one server that stops, restarts, or loses its
 * data.
 */
@Tag("slow")
@UsesServer("etcd")
@ExtendWith(OutputCaptureExtension.class)
class EtcdFaultTests {

	private static final Duration LONG = Duration.ofMinutes(1);

	private final EtcdServer server = EtcdServer.start();

	private final FaultProxy proxy = FaultProxy.to("127.0.0.1", this.server.port());

	private final EtcdProcess process = new EtcdProcess(Duration.ofSeconds(5), "http://127.0.0.1:" + this.proxy.port());

	private final EtcdProcess direct = new EtcdProcess(Duration.ofSeconds(10), this.server.endpoint());

	/** Connecting may take longer than the time-out on a busy machine. */
	@BeforeEach
	void connect() {
		for (EtcdProcess each : new EtcdProcess[] { this.process, this.direct }) {
			each.template.execute(LockRequest.of("k").withMode(LockMode.CORRECTNESS).withWaitTime(LONG),
					(lease) -> null);
		}
		await().until(() -> !this.direct.exists());
	}

	@AfterEach
	void close() {
		this.process.close();
		this.direct.close();
		this.proxy.close();
		this.server.close();
	}

	/** The server closes a connection after the third ping of that kind, with a WARN. */
	@Test
	void idleConnectionIsNotPinged() {
		assertThat(EtcdLockBackend.clientBuilder(Duration.ofSeconds(2)).keepaliveWithoutCalls()).isFalse();
	}

	@ParameterizedTest
	@EnumSource
	void lostReplyIsUnavailableAndTheUnknownGrantIsReleased(LockMode mode) {
		this.process.lostReplies.lose("Txn", 1);
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.process.lease(mode))
			.withMessageContainingAll("'k'", "127.0.0.1:" + this.proxy.port(), "reply lost")
			.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
		await().until(() -> !this.direct.exists());
	}

	@Test
	void lostReplyIsRetriedWithinTheWaitTimeAndGrantedOnce() {
		this.process.lostReplies.lose("Txn", 2);
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withWaitTime(LONG);
		this.process.template.execute(request, (lease) -> {
			KeyValue entry = this.direct.entry();
			assertThat(entry.getCreateRevision()).isEqualTo(lease.fencingToken().value());
			assertThat(entry.getValue().toString()).isEqualTo(lease.fencingToken().owner());
			return null;
		});
		assertThat(this.process.lostReplies.left()).isZero();
	}

	@Test
	void requestThatArrivesLateLeavesNothingBehind() throws Exception {
		this.proxy.onlyRequestsWith(EtcdProcess.NAME).holdRequests();
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.process.lease(LockMode.CORRECTNESS));
		assertThat(this.direct.exists()).isFalse();
		this.proxy.releaseRequests();
		this.direct.template.execute(LockRequest.of("k").withWaitTime(LONG), (lease) -> null);
		await().during(Duration.ofSeconds(1)).until(() -> !this.direct.exists());
	}

	@Test
	void putThatArrivesAfterItsLeaseHasEndedIsRefused() throws Exception {
		try (EtcdProcess patient = new EtcdProcess(Duration.ofSeconds(30), "http://127.0.0.1:" + this.proxy.port())) {
			patient.entry();
			LockAttempt attempt = EtcdProcess.attempt(LockMode.CORRECTNESS, Duration.ofSeconds(1));
			this.proxy.onlyRequestsWith(attempt.owner()).holdRequests();
			CompletableFuture<Acquisition> answer = CompletableFuture
				.supplyAsync(() -> Entries.acquire(patient.backend, attempt));
			await().until(() -> this.proxy.held() == 1);
			await().until(() -> this.server.leases() == 0);
			this.proxy.releaseRequests();
			assertThat(answer).failsWithin(LONG)
				.withThrowableThat()
				.havingRootCause()
				.withMessageContaining("lease not found");
			assertThat(this.direct.exists()).isFalse();
			assertThat(patient.backend.withdraw(attempt)).succeedsWithin(LONG).isEqualTo(true);
		}
	}

	@Test
	void networkThatSwallowsEverythingIsUnavailableAndHeals() {
		this.proxy.blackhole();
		long start = System.nanoTime();
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.process.template.acquire(LockRequest.of("k")));
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(30));
		this.proxy.heal();
		LockRequest request = LockRequest.of("k").withWaitTime(LONG);
		assertThat(this.process.template.<Boolean, RuntimeException>execute(request, (lease) -> lease.isValid()))
			.isTrue();
	}

	@Test
	void releaseWithALostReplyEndsTheLockButNeverTheNextOne() throws Exception {
		LockEntry first = this.process.granted(EtcdProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE));
		this.process.lostReplies.lose("Txn", 1);
		assertThat(first.release()).failsWithin(LONG);
		LockEntry second = this.direct.granted(EtcdProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE));
		assertThat(first.release()).succeedsWithin(LONG).isEqualTo(Ownership.TAKEN);
		assertThat(Entries.renew(second, LongTtl.VALUE)).isEqualTo(Ownership.HELD);
	}

	@Test
	void releaseThatDidNotArriveIsRepeatedWhenTheNetworkHeals(CapturedOutput output) {
		LockLease lease = this.process.lease(LockMode.CORRECTNESS);
		this.proxy.blackhole();
		lease.close();
		assertThat(output).contains("could not be released");
		// Discards the first request
		this.proxy.cutAll();
		this.proxy.heal();
		await().until(() -> !this.direct.exists());
	}

	@Test
	void changeOfTheTtlWithALostReplyNeverMakesTheLeaseValidForTooLong() {
		try (LockLease lease = this.process.lease(LockMode.CORRECTNESS)) {
			Duration shorter = Duration.ofSeconds(4);
			this.process.lostReplies.lose("Txn", 1);
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> lease.extend(shorter));
			assertThat(lease.remaining()).isLessThan(shorter);
		}
	}

	@Test
	void nextRenewalUndoesAChangeOfTheTtlWithALostReply() {
		LockEntry lease = this.process.granted(EtcdProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE));
		Duration shorter = Duration.ofSeconds(4);
		this.process.lostReplies.lose("Txn", 1);
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> Entries.renew(lease, shorter));
		assertThat(Entries.renew(lease, LongTtl.VALUE)).isEqualTo(Ownership.HELD);
		long end = System.nanoTime() + shorter.plusSeconds(3).toNanos();
		await().until(() -> System.nanoTime() - end > 0);
		assertThat(Entries.renew(lease, LongTtl.VALUE)).isEqualTo(Ownership.HELD);
	}

	@Test
	void stoppedServerIsUnavailableAndNothingIsLeftWhenItGoesOn() {
		this.server.pause();
		long start = System.nanoTime();
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.process.template.acquire(LockRequest.of("k").withWaitTime(Duration.ofSeconds(5))));
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isBetween(Duration.ofSeconds(5),
				Duration.ofSeconds(30));
		this.server.resume();
		await().ignoreExceptions().until(() -> !this.direct.exists());
		this.process.template.execute(LockRequest.of("k").withWaitTime(LONG), (lease) -> null);
	}

	@Test
	void killedServerKeepsLocksAndTokensOverItsRestart() {
		LockEntry lease = this.process.granted(EtcdProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE));
		this.server.kill();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> Entries.renew(lease, LongTtl.VALUE));
		this.server.restart();
		this.server.awaitHealth();
		await().ignoreExceptions()
			.untilAsserted(() -> assertThat(Entries.renew(lease, LongTtl.VALUE)).isEqualTo(Ownership.HELD));
		LockAttempt next = EtcdProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE);
		await().ignoreExceptions()
			.untilAsserted(
					() -> assertThat(Entries.acquire(this.direct.backend, next)).isInstanceOf(Acquisition.Busy.class));
		assertThat(lease.release()).succeedsWithin(LONG);
		assertThat(this.direct.granted(next).fencingToken().isNewerThan(lease.fencingToken())).isTrue();
	}

	@Test
	void serverThatLostItsDataIssuesNoTokenTwice() throws IOException {
		this.process.granted(EtcdProcess.attempt(LockMode.CORRECTNESS, LongTtl.VALUE));
		this.server.restartEmpty();
		await()
			.ignoreExceptionsMatching(
					(ex) -> ex instanceof LockUnavailableException unavailable && unavailable.isRetryable())
			.untilAsserted(() -> assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> this.process.lease(LockMode.CORRECTNESS))
				.withMessageContainingAll("gone back in time", "'k'")
				.satisfies((ex) -> assertThat(ex.isRetryable()).isFalse()));
		assertThat(this.process.backend.assumptions(LockMode.CORRECTNESS)).extracting(Assumption::finding)
			.contains(Finding.VIOLATED);
		// The other client may not have connected to the new server yet
		await().ignoreExceptions().until(() -> !this.direct.exists());
		this.process.granted(EtcdProcess.attempt(LockMode.EFFICIENCY, LongTtl.VALUE));
	}

	@Test
	void longCriticalSectionKeepsItsLockWhileConnectionsAreCut() {
		Duration ttl = Duration.ofSeconds(8);
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withTtl(ttl);
		long start = System.nanoTime();
		this.process.template.execute(request, (lease) -> {
			while (System.nanoTime() - start < ttl.plusSeconds(2).toNanos()) {
				this.proxy.cutAll();
				long renewals = this.server.requests("LeaseKeepAlive");
				await().until(() -> this.server.requests("LeaseKeepAlive") > renewals);
				assertThat(
						Entries.acquire(this.direct.backend, EtcdProcess.attempt(LockMode.EFFICIENCY, LongTtl.VALUE)))
					.isInstanceOf(Acquisition.Busy.class);
				assertThat(lease.isValid()).isTrue();
			}
			// From here on, only the release frees the lock
			await().ignoreException(LockUnavailableException.class).untilAsserted(() -> lease.extend(LongTtl.VALUE));
			return null;
		});
		// The release is repeated if its connection was just cut
		await().until(() -> !this.direct.exists());
	}

	@Test
	void connectionsThatBreakAllTheTimeLoseNoUpdate() throws Exception {
		TokenCounter counter = new TokenCounter();
		try (AutoCloseable cutter = counter.disturb(this.proxy::cutAll, Duration.ofMillis(50))) {
			counter.raise(List.of(this.process.template, this.direct.template), 40, Duration.ofMinutes(4));
		}
		counter.verify(80);
	}

}
