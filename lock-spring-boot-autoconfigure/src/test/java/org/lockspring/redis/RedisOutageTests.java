package org.lockspring.redis;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockAttempt;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.Entries;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * An outage that is longer than the client's time-out: the entries that nobody needs are
 * removed when Redis is back, long before their ttl is over.
 */
@UsesServer("redis")
@ExtendWith(OutputCaptureExtension.class)
class RedisOutageTests {

	private static final String NAME = "app:{k}";

	private static final Duration TIMEOUT = Duration.ofMillis(500);

	private static final Duration TTL = Duration.ofMinutes(5);

	/** Much shorter than the ttl. */
	private static final Duration LONG = Duration.ofSeconds(50);

	private static final Executor THREADS = (task) -> new Thread(task).start();

	private final RedisServer server = RedisServer.start();

	private final FaultProxy proxy = FaultProxy.to(this.server);

	private RedisDriver.Process process;

	private LockTemplate template;

	@AfterEach
	void close() {
		this.proxy.heal();
		this.template.close();
		this.process.close();
		this.proxy.close();
		this.server.close();
	}

	@ParameterizedTest
	@Tag("slow")
	@CsvSource({ "LETTUCE, EFFICIENCY", "LETTUCE, CORRECTNESS", "JEDIS, EFFICIENCY", "JEDIS, CORRECTNESS" })
	void entryWhoseGrantGotLostIsReleased(RedisDriver driver, LockMode mode) {
		connect(driver);
		await().until(() -> {
			this.proxy.heal();
			int before = this.proxy.swallowed();
			// Only an acquisition contains the ttl
			this.proxy.onlyRequestsWith("\r\n" + TTL.toMillis() + "\r\n").swallowReplies(1);
			CompletableFuture<LockLease> acquisition = CompletableFuture
				.supplyAsync(() -> this.template.acquireDetached(request(mode)), THREADS);
			await().until(() -> this.proxy.swallowed() > before || acquisition.isDone());
			this.proxy.blackhole();
			assertThat(acquisition).failsWithin(LONG);
			// The entry can be released before the outage if the machine stood still
			return Long.valueOf(1).equals(this.server.command("EXISTS", NAME));
		});
		assertEntryIsRemovedAfterTheOutage();
	}

	@ParameterizedTest
	@Tag("slow")
	@CsvSource({ "LETTUCE, EFFICIENCY", "LETTUCE, CORRECTNESS", "JEDIS, EFFICIENCY", "JEDIS, CORRECTNESS" })
	void entryWhoseReleaseGotLostIsReleased(RedisDriver driver, LockMode mode, CapturedOutput output) {
		connect(driver);
		LockLease lease = this.template.acquireDetached(request(mode).withWaitTime(LONG));
		this.proxy.blackhole();
		lease.close();
		await().untilAsserted(() -> assertThat(output).contains("could not be released"));
		assertEntryIsRemovedAfterTheOutage();
	}

	private void assertEntryIsRemovedAfterTheOutage() {
		assertThat(this.server.command("EXISTS", NAME)).isEqualTo(1L);
		// Lasts longer than the first try to release
		for (int i = 0; i < 2; i++) {
			assertThatExceptionOfType(LockUnavailableException.class)
				.isThrownBy(() -> Entries.acquire(this.process.backend(), new LockAttempt("app:{other}",
						UUID.randomUUID().toString(), LockMode.EFFICIENCY, TIMEOUT, "'other'")));
		}
		this.proxy.cutAll();
		this.proxy.heal();
		await().atMost(LONG).until(() -> Long.valueOf(0).equals(this.server.command("EXISTS", NAME)));
	}

	private void connect(RedisDriver driver) {
		this.process = driver.process(this.proxy.port(), TIMEOUT);
		this.template = new LockTemplate(this.process.backend(), new LockSettings("app"));
		// Not with the template, whose withdrawals would disturb the connection later
		for (LockMode mode : LockMode.values()) {
			LockAttempt attempt = new LockAttempt("app:{warm-" + mode + "}", "owner", mode, TTL, "'warm'");
			await().ignoreExceptions()
				.untilAsserted(
						() -> Entries.granted(this.process.backend(), attempt).release().toCompletableFuture().join());
		}
	}

	private static LockRequest request(LockMode mode) {
		return LockRequest.of("k").withMode(mode).withTtl(TTL).withAutoRenew(false);
	}

}
