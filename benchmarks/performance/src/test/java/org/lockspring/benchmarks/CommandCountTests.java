package org.lockspring.benchmarks;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** What our locks cost the server and the caller. */
@UsesServer("redis")
class CommandCountTests {

	@ParameterizedTest
	@MethodSource("ours")
	void anAcquisitionAndItsRelease(Contestants contestant) throws Exception {
		try (RedisServer server = RedisServer.start()) {
			CommandCount expected = Commands.OURS.get(contestant);
			assertThat(CommandCount.of(contestant, server)).matches(expected::hasCommandsOf, "commands of " + expected);
		}
	}

	@ParameterizedTest
	@MethodSource("ours")
	void callerWaitsForTheReleaseOnlyWithTwoRoundTrips(Contestants kind) {
		try (RedisServer server = RedisServer.start();
				FaultProxy proxy = FaultProxy.to(server);
				Contestant contestant = kind.start(proxy.port(), LongTtl.VALUE)) {
			Check.locks(contestant, server.port());
			proxy.onlyRequestsWith(contestant.entry("held"));
			CompletableFuture<Void> call = CompletableFuture
				.runAsync(() -> contestant.locked("held", proxy::holdRequests));
			// Shorter than the client's timeout, which would end the call too
			Duration patience = Duration.ofSeconds(40);
			if (Commands.OURS.get(kind).roundTrips() == 2) {
				await().atMost(patience)
					.during(Duration.ofMillis(200))
					.until(() -> proxy.held() == 1 && !call.isDone());
				proxy.releaseRequests();
			}
			assertThat(call).succeedsWithin(patience);
			proxy.releaseRequests();
		}
	}

	static Set<Contestants> ours() {
		return Commands.OURS.keySet();
	}

}
