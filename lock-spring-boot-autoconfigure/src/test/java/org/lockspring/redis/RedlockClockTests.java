package org.lockspring.redis;

import java.time.Duration;
import java.util.UUID;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.SteppedClock;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

/**
 * What the servers' clocks can do, and what not.
 */
@Tag("extended")
@UsesServer("redis")
class RedlockClockTests {

	private static final String NAME = "app:{k}";

	private RedisServers servers;

	private RedlockBackend backend;

	@BeforeEach
	void start() {
		assumeThat(SteppedClock.isAvailable()).as("a C compiler").isTrue();
		this.servers = RedisServers.startWithClocks(3);
		RedlockSettings settings = Redlocks.withNodeTimeout(Redlocks.settings(this.servers.uris(), true),
				Duration.ofSeconds(3));
		this.backend = new RedlockBackend(Redlocks.withQuarantine(settings, Duration.ofSeconds(30)), null);
	}

	@AfterEach
	void stop() {
		if (this.backend != null) {
			this.backend.close();
			this.servers.close();
		}
	}

	@Test
	void minorityThatJumpsForwardFreesNothing() {
		LockEntry lease = acquire(Duration.ofSeconds(30));
		awaitEntries(3);
		this.servers.clock(0).step(Duration.ofHours(1));
		awaitEntries(2);
		assertThat(Entries.acquire(this.backend, attempt(Duration.ofSeconds(30)))).isInstanceOf(Acquisition.Busy.class);
		assertThat(Entries.renew(lease, Duration.ofSeconds(30))).isEqualTo(LockEntry.Ownership.HELD);
	}

	@Test
	void majorityThatJumpsForwardFreesTheLockYetTokensRise() {
		LockRequest request = LockRequest.of("k").withMode(LockMode.CORRECTNESS).withAutoRenew(false);
		try (LockTemplate template = new LockTemplate(this.backend, new LockSettings("app"));
				LockLease first = template.acquireDetached(request.withTtl(Duration.ofSeconds(30)))) {
			awaitEntries(3);
			this.servers.clock(0).step(Duration.ofHours(1));
			this.servers.clock(1).step(Duration.ofHours(1));
			awaitEntries(1);
			LockEntry second = acquire(Duration.ofSeconds(30));
			assertThat(first.isValid()).as("two believe to hold it").isTrue();
			assertThat(second.fencingToken().isNewerThan(first.fencingToken())).isTrue();
		}
	}

	@Test
	void minorityThatStepsBackDoesNotKeepTheLock() {
		await().ignoreExceptions().untilAsserted(() -> {
			this.servers.clock(0).step(Duration.ZERO);
			acquire(Duration.ofMillis(300));
			this.servers.clock(0).step(Duration.ofHours(-1));
			assertThatOldEntryStays();
		});
		await().ignoreExceptions().untilAsserted(() -> acquire(Duration.ofSeconds(30)));
		assertThatOldEntryStays();
	}

	private void assertThatOldEntryStays() {
		assertThat((long) this.servers.server(0).command("PTTL", NAME)).as("the old entry").isGreaterThan(3_000_000);
	}

	@Test
	void tokensRiseWhenAServerComesBackEmptyWithAClockThatIsBehind() {
		LockEntry first = acquire(Duration.ofSeconds(1));
		this.servers.clock(0).step(Duration.ofSeconds(-20));
		this.servers.server(0).restart();
		// Quarantined, and then let go before the time by its clock
		await().ignoreExceptions().until(() -> {
			Entries.acquire(this.backend, attempt(Duration.ofSeconds(1)));
			return this.servers.server(0).command("EXISTS", "test:redlock").equals(1L);
		});
		this.servers.clock(0).step(Duration.ofSeconds(15));
		awaitEntries(0);
		this.servers.server(1).pause();
		try {
			await().ignoreExceptions()
				.untilAsserted(() -> assertThat(
						acquire(Duration.ofSeconds(1)).fencingToken().isNewerThan(first.fencingToken()))
					.isTrue());
		}
		finally {
			this.servers.server(1).resume();
		}
	}

	private void awaitEntries(int entries) {
		await().untilAsserted(() -> assertThat(
				this.servers.servers().stream().filter((server) -> server.command("GET", NAME) != null))
			.hasSize(entries));
	}

	private LockEntry acquire(Duration ttl) {
		return Entries.granted(this.backend, attempt(ttl));
	}

	private static LockAttempt attempt(Duration ttl) {
		return new LockAttempt(NAME, UUID.randomUUID().toString(), LockMode.CORRECTNESS, ttl, "'k'");
	}

}
