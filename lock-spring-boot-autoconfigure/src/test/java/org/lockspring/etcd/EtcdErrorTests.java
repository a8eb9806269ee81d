package org.lockspring.etcd;

import java.nio.charset.StandardCharsets;
import java.time.Duration;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.auth.Permission;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;
import org.lockspring.testing.EtcdServer;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Messages for the user, and logins. */
@Tag("slow")
@UsesServer("etcd")
@ExtendWith(OutputCaptureExtension.class)
class EtcdErrorTests {

	private static final Duration TTL = Duration.ofMinutes(1);

	private final EtcdServer server = EtcdServer.start("--auth-token-ttl=2");

	@AfterEach
	void close() {
		this.server.close();
	}

	@Test
	void wrongEndpointIsNamedAtOnce() {
		try (EtcdProcess process = new EtcdProcess(Duration.ofSeconds(5), "http://127.0.0.1:1")) {
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> process.template.acquire("k"))
				.withMessageContainingAll("http://127.0.0.1:1", "'k'", "lock.etcd")
				.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
		}
	}

	@Test
	void fullQuotaNamesItsRemedy() {
		try (EtcdServer full = EtcdServer.start("--quota-backend-bytes=1");
				EtcdProcess process = new EtcdProcess(Duration.ofSeconds(30), full.endpoint())) {
			assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> process.template.acquire("k"))
				.withMessageContainingAll("space exceeded", "etcdctl compact", "defrag", "alarm disarm",
						"--auto-compaction-retention")
				.satisfies((ex) -> assertThat(ex.isRetryable()).isTrue());
		}
	}

	@Test
	void ttlBelowASecondIsRoundedUpAndReportedOnce(CapturedOutput output) {
		try (EtcdProcess process = new EtcdProcess(Duration.ofSeconds(5), this.server.endpoint())) {
			for (int i = 0; i < 2; i++) {
				LockEntry lease = process.granted(EtcdProcess.attempt(LockMode.EFFICIENCY, Duration.ofMillis(300)));
				// A slow machine can outlast this ttl
				assertThat(lease.release().toCompletableFuture().join()).isIn(Ownership.HELD, Ownership.EXPIRED);
			}
			assertThat(output).containsOnlyOnce("rounds a ttl of PT0.3S up to PT1S");
			process.granted(EtcdProcess.attempt(LockMode.EFFICIENCY, Duration.ofSeconds(2))).release();
			assertThat(output).doesNotContain("PT2S");
			LockRequest request = LockRequest.of("k").withTtl(Duration.ofMillis(300)).withAutoRenew(false);
			try (LockLease lease = process.template.acquireDetached(request.withWaitTime(TTL))) {
				assertThat(lease.remaining()).isLessThan(Duration.ofMillis(300));
			}
		}
	}

	@Test
	void userIsLoggedInAgainWhenItsTokenHasExpiredOrTheServerWasRestarted() {
		enableUsers();
		try (Client client = client("app", "secret");
				LockTemplate template = new LockTemplate(new EtcdLockBackend(client, Duration.ofSeconds(5), "etcd"),
						LongTtl.settings("app"))) {
			EtcdLockBackend backend = new EtcdLockBackend(client, Duration.ofSeconds(5), "etcd");
			template.execute("k", (lease) -> null);
			LockEntry lease = Entries.granted(backend, EtcdProcess.attempt(LockMode.CORRECTNESS, TTL));
			long end = System.nanoTime() + Duration.ofSeconds(6).toNanos();
			await().until(() -> System.nanoTime() - end > 0);
			assertThat(Entries.renew(lease, TTL)).isEqualTo(Ownership.HELD);
			assertThat(Entries.renew(lease, TTL.plusSeconds(10))).isEqualTo(Ownership.HELD);
			assertThat(lease.release()).isCompletedWithValue(Ownership.HELD);
			this.server.restart();
			this.server.awaitHealth();
			await().ignoreExceptions().untilAsserted(() -> template.execute("k", (again) -> null));
		}
	}

	@Test
	void wrongPasswordMissingLoginAndMissingRightAreExplained() {
		enableUsers();
		assertRefused("app", "wrong", "app:{k}", "lock.etcd.user");
		assertRefused("", "", "app:{k}", "lock.etcd.user");
		assertRefused("app", "secret", "other:{k}", "readwrite", "lock.namespace");
	}

	private void assertRefused(String user, String password, String name, String... hints) {
		try (Client client = client(user, password)) {
			EtcdLockBackend backend = new EtcdLockBackend(client, Duration.ofSeconds(5), this.server.endpoint());
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> Entries.acquire(backend,
						new LockAttempt(name, "me", LockMode.CORRECTNESS, Duration.ofSeconds(1), "'k'")))
				.withMessageContainingAll(hints)
				.satisfies((ex) -> assertThat(ex.isRetryable()).as(ex.getMessage()).isFalse());
		}
	}

	private Client client(String user, String password) {
		ClientBuilder builder = EtcdLockBackend.clientBuilder(Duration.ofSeconds(5)).endpoints(this.server.endpoint());
		return user.isEmpty() ? builder.build() : builder.user(bytes(user)).password(bytes(password)).build();
	}

	private void enableUsers() {
		try (Client client = client("", "")) {
			Auth auth = client.getAuthClient();
			auth.userAdd(bytes("root"), bytes("root")).join();
			auth.userGrantRole(bytes("root"), bytes("root")).join();
			auth.roleAdd(bytes("locks")).join();
			auth.roleGrantPermission(bytes("locks"), bytes("app:"), bytes("app;"), Permission.Type.READWRITE).join();
			auth.userAdd(bytes("app"), bytes("secret")).join();
			auth.userGrantRole(bytes("app"), bytes("locks")).join();
			auth.authEnable().join();
		}
	}

	private static ByteSequence bytes(String text) {
		return ByteSequence.from(text, StandardCharsets.UTF_8);
	}

}
