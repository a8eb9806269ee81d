package org.lockspring.redis;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The commands that a lock with 100 permits costs. */
@Tag("extended")
@UsesServer("redis")
class RedisPermitTripsTests {

	private static final LockRequest REQUEST = LockRequest.of("k").withPermits(100);

	private final RedisServer server = RedisServer.start();

	private final SentCommands sent = new SentCommands(this.server);

	private RedisDriver.Process process;

	private LockTemplate template;

	private void start(RedisDriver driver) {
		this.process = driver.process(this.sent.proxy().port());
		this.template = new LockTemplate(this.process.backend(), LongTtl.settings("app"));
		// Until the backend knows that there is one server
		await().until(() -> this.sent.during(() -> this.template.availablePermits("k", 100)).size() == 1);
	}

	private void takeAll() {
		IntStream.rangeClosed(1, 100).forEach((i) -> this.server.command("SET", name(i), "other", "EX", "600"));
		assertRefused();
	}

	private static String name(int permit) {
		return (permit == 1) ? "app:{k}" : "app:{k#" + permit + "}";
	}

	private void assertRefused() {
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.template.acquireDetached(REQUEST))
			.satisfies((ex) -> assertThat(ex.getHolder()).isNotNull());
	}

	@AfterEach
	void close() {
		this.template.close();
		this.process.close();
		this.sent.close();
		this.server.close();
	}

	@ParameterizedTest
	@EnumSource
	void takenPermitsAreLookedUpTogether(RedisDriver driver) {
		start(driver);
		takeAll();
		assertThat(this.sent.during(this::assertRefused)).containsExactly("SET", "EVAL");
		this.server.command("DEL", name(42));
		assertThat(this.sent.during(() -> assertThat(this.template.availablePermits("k", 100)).isOne())).hasSize(1);
		LockLease[] last = new LockLease[1];
		assertThat(this.sent.during(() -> last[0] = this.template.acquireDetached(REQUEST)))
			.hasSizeLessThanOrEqualTo(3);
		assertThat(last[0].name()).isEqualTo(name(42));
		last[0].close();
	}

	@Test
	void permitsOfThisProcessNeedNoLookup() {
		start(RedisDriver.LETTUCE);
		LockLease[] leases = new LockLease[100];
		assertThat(this.sent.during(() -> {
			IntStream.range(0, 100).forEach((i) -> leases[i] = this.template.acquireDetached(REQUEST));
			assertRefused();
		})).hasSize(100).containsOnly("SET");
		List.of(leases).forEach(LockLease::close);
	}

	@Test
	void waitingCallerGetsAPermitThatTheLookupFoundTaken() {
		start(RedisDriver.LETTUCE);
		takeAll();
		CheckedThread caller = new CheckedThread(() -> this.template.execute(
				REQUEST.withWaitTime(Duration.ofMinutes(1)), (lease) -> assertThat(lease.name()).isEqualTo(name(7))));
		caller.start();
		await().until(() -> this.template.locks().size() == 100);
		this.server.command("DEL", name(7));
		caller.assertSucceeds();
	}

	@Test
	void permitsAreTriedInTurnIfTheLookupFails() {
		start(RedisDriver.LETTUCE);
		takeAll();
		this.server.command("DEL", name(42));
		this.server.command("ACL", "SETUSER", "default", "-evalsha", "-eval");
		assertThatExceptionOfType(LockUnavailableException.class)
			.isThrownBy(() -> this.template.availablePermits("k", 100))
			.withMessageContaining("cannot be read");
		try (LockLease lease = this.template.acquireDetached(REQUEST)) {
			assertThat(lease.name()).isEqualTo(name(42));
			this.server.command("ACL", "SETUSER", "default", "+@all");
		}
	}

}
