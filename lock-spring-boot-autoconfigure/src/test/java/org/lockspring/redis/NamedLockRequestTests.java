package org.lockspring.redis;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.NamedLocks;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** The requests of a named lock on Redis, and its results if they fail. */
@Tag("extended")
@UsesServer("redis")
class NamedLockRequestTests {

	private static final Duration TTL = LongTtl.VALUE;

	private final RedisServer server = RedisServer.start();

	private final FaultProxy proxy = FaultProxy.to(this.server);

	private final RedisDriver.Process process = RedisDriver.LETTUCE.process(this.proxy.port(), Duration.ofSeconds(3));

	private final NamedLocks locks = new NamedLocks(new LockBackends(this.process.backend(), null),
			new LockSettings("app"), List.of());

	@BeforeEach
	void loadScripts() {
		this.locks.acquire("other", "alice", TTL);
		this.locks.extend("other", "alice", TTL);
		this.locks.release("other", "alice");
	}

	@AfterEach
	void close() {
		this.process.close();
		this.proxy.close();
		this.server.close();
	}

	@Test
	void extensionIsOneRequest() {
		this.locks.acquire("k", "alice", TTL);
		assertThat(scripts(() -> this.locks.extend("k", "alice", TTL.multipliedBy(2)))).isOne();
		assertThat((Long) this.server.command("PTTL", "app:{k}")).isGreaterThan(TTL.toMillis());
	}

	@Test
	void refusedExtensionNamesTheHolderAfterTwoRequests() {
		this.locks.acquire("k", "alice", TTL);
		assertThat(scripts(() -> assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.locks.extend("k", "bob", TTL.multipliedBy(2)))
			.satisfies((ex) -> assertThat(ex.getHolder().name()).isEqualTo("alice")))).isEqualTo(2);
		assertThat((Long) this.server.command("PTTL", "app:{k}")).isLessThanOrEqualTo(TTL.toMillis());
	}

	@Test
	void keyOfAnotherTypeIsNotHeld() {
		this.server.command("HSET", "app:{k}", "field", "value");
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.locks.extend("k", "alice", TTL))
			.satisfies((ex) -> assertThat(ex.getHolder()).isNull());
	}

	@Test
	void extensionWithoutAResponseIsUnavailable() {
		this.locks.acquire("k", "alice", TTL);
		this.proxy.silence();
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(() -> this.locks.extend("k", "alice", TTL))
			.withMessageContaining("could not be extended");
	}

	@Test
	void releaseThatTheClientResendsReportsTheHeldLock() {
		this.locks.acquire("k", "alice", TTL);
		this.proxy.onlyRequestsWith(LockScript.RELEASE.getSha1()).cutAfterRequest();
		assertThat(this.locks.release("k", "alice")).isTrue();
		assertThat(this.proxy.cut()).isOne();
		assertThat(this.server.command("EXISTS", "app:{k}")).isEqualTo(0L);
	}

	private long scripts(Runnable call) {
		this.server.command("CONFIG", "RESETSTAT");
		call.run();
		return calls("evalsha") + calls("eval");
	}

	private long calls(String command) {
		String stat = this.server.info("cmdstat_" + command);
		return stat.isEmpty() ? 0 : Long.parseLong(stat.substring("calls=".length(), stat.indexOf(',')));
	}

}
