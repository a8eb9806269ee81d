package org.lockspring.redis;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.LockBackend;
import org.lockspring.fencing.OversizedTokenContract;
import org.lockspring.testing.RedisServers;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

@Tag("slow")
@UsesServer("redis")
class RedlockOversizedTokenTests extends OversizedTokenContract {

	/** All locks of a server share one counter, which a test may raise. */
	private final RedisServers servers = RedisServers.start(3);

	private final RedlockBackend backend = Redlocks.bootstrapped(this.servers.uris());

	@Override
	protected LockBackend backend() {
		return this.backend;
	}

	@Override
	protected long largestRaise() {
		return (1L << 52) - 1;
	}

	@AfterEach
	void disconnect() {
		this.backend.close();
		this.servers.close();
	}

	@Test
	void counterNearTheMaximumIssuesNoToken() {
		nextToken();
		this.servers.servers()
			.forEach((server) -> server.command("HSET", "test:redlock", "counter", String.valueOf(Long.MAX_VALUE - 1)));
		assertThatExceptionOfType(LockUnavailableException.class).isThrownBy(this::nextToken)
			.withMessageContaining("counter is too large");
	}

}
