package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockHolder;
import org.lockspring.LockLease;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

/** The commands of a call that finds its lock busy. */
@Tag("extended")
@UsesServer("redis")
class RedisRefusalTripsTests {

	private static final LockRequest BUSY = LockRequest.of("busy");

	private static final String OWNER = "orders since 2026-01-31T03:00:00Z 5e1f";

	private final List<AutoCloseable> open = new ArrayList<>();

	private RedisServer server;

	private SentCommands sent;

	private LockTemplate template;

	/** The first refusal shows what the server can do. */
	private void start(RedisServer started, RedisDriver driver) {
		this.server = opened(started);
		this.sent = opened(new SentCommands(started));
		RedisDriver.Process process = opened(driver.process(this.sent.proxy().port()));
		this.template = opened(new LockTemplate(process.backend(), LongTtl.settings("app")));
		this.server.command("SET", "app:{busy}", OWNER, "EX", "3600");
		assertThat(holder(BUSY).instance()).isEqualTo("orders");
	}

	private <T extends AutoCloseable> T opened(T resource) {
		this.open.add(0, resource);
		return resource;
	}

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable each : this.open) {
			each.close();
		}
	}

	private LockHolder holder(LockRequest request) {
		return catchThrowableOfType(LockNotAcquiredException.class, () -> this.template.acquire(request)).getHolder();
	}

	private List<String> refusal() {
		return this.sent.during(() -> assertThat(holder(BUSY).instance()).isEqualTo("orders"));
	}

	@ParameterizedTest
	@EnumSource
	void refusalIsOneCommandAndSoIsAGrant(RedisDriver driver) {
		start(RedisServer.start(), driver);
		assertThat(refusal()).containsExactly("SET");
		assertThat(this.server.command("GET", "app:{busy}")).isEqualTo(OWNER);
		assertThat(this.sent.during(() -> opened(this.template.acquireDetached(LockRequest.of("free")))))
			.containsExactly("SET");
		assertThat((Long) this.server.command("PTTL", "app:{free}")).isPositive();
	}

	@ParameterizedTest
	@EnumSource
	void olderServerNeedsTwo(RedisDriver driver) {
		start(RedisServer.startOld(), driver);
		assertThat(refusal()).containsExactly("SET", "EVAL");
	}

	@Test
	void olderServerMayTakeOver() {
		start(RedisServer.start(), RedisDriver.LETTUCE);
		RedisServer old = RedisServer.startOld();
		this.open.add(old);
		old.command("SET", "app:{busy}", OWNER);
		this.sent.proxy().retarget(old.port());
		this.sent.proxy().cutAll();
		assertThat(this.template.tryExecute("free", LockLease::isValid)).contains(true);
		assertThat(holder(BUSY).instance()).isEqualTo("orders");
		assertThat(refusal()).containsExactly("SET", "EVAL");
	}

	@Test
	void resentCommandIsGranted() {
		start(RedisServer.start(), RedisDriver.LETTUCE);
		this.sent.proxy().onlyRequestsWith("{free}").cutAfterRequest();
		assertThat(this.template.tryExecute("free", LockLease::isValid)).contains(true);
		assertThat(this.sent.proxy().cut()).isOne();
	}

	@Test
	void waitingCallerAndNamedLockStillLearnTheEnd() {
		start(RedisServer.start(), RedisDriver.LETTUCE);
		this.server.command("SET", "app:{named}", "named 'alice'", "EX", "3600");
		assertThat(holder(LockRequest.of("named")).until()).isInTheFuture();
		assertThat(holder(BUSY.withWaitTime(Duration.ofSeconds(1))).remaining()).isPositive();
	}

}
