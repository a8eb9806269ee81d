package org.lockspring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.VirtualTime;
import org.lockspring.testing.CheckedThread;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.RedisServer;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** How many commands the server sees. */
@UsesServer("redis")
class RedisRoundTripTests {

	private final RedisServer server = RedisServer.start();

	private final RedisDriver.Process process = RedisDriver.LETTUCE.process(this.server.port());

	private final LockTemplate template = new LockTemplate(this.process.backend(), LongTtl.settings("app"));

	@AfterEach
	void close() {
		this.template.close();
		this.process.close();
		this.server.close();
	}

	@ParameterizedTest
	@Tag("slow")
	@Tag("alone")
	@CsvSource({ "EFFICIENCY, 0.3", "CORRECTNESS, 0.5" })
	void sixteenThreadsOfOneProcessThatWantOneLockPassItOn(LockMode mode, double most) {
		LockRequest request = LockRequest.of("k").withMode(mode).withWaitTime(Duration.ofMinutes(1));
		this.template.execute(request, (lease) -> null);
		await().until(() -> Long.valueOf(0).equals(this.server.command("EXISTS", "app:{k}")));
		this.server.command("CONFIG", "RESETSTAT");
		List<CheckedThread> threads = new ArrayList<>();
		for (int i = 0; i < 16; i++) {
			threads.add(new CheckedThread(() -> {
				for (int round = 0; round < 500; round++) {
					this.template.execute(request, (lease) -> null);
				}
			}));
		}
		threads.forEach(Thread::start);
		threads.forEach(CheckedThread::assertSucceeds);
		// Scripts use SET too
		double commands = ((mode == LockMode.EFFICIENCY) ? calls("set") : 0) + calls("evalsha") + calls("eval")
				+ calls("subscribe") + calls("unsubscribe");
		assertThat(commands / 8000).isLessThan(most);
	}

	@Test
	@Tag("slow")
	void tenThousandLeasesAreRenewedWithAHundredAndTenCommands() {
		Duration ttl = LongTtl.VALUE;
		VirtualTime time = new VirtualTime();
		try (LockTemplate locks = time.template(this.process.backend(), LongTtl.settings("app"))) {
			List<LockLease> leases = new ArrayList<>();
			for (int i = 0; i < 10_000; i++) {
				leases.add(locks.acquireDetached(LockRequest.of("k" + i).withMode(LockMode.values()[i % 2])));
				// Each is due at another time, within a tenth of the ttl
				time.advance(ttl.dividedBy(100_000));
			}
			for (int interval : List.of(1, 2)) {
				this.server.command("CONFIG", "RESETSTAT");
				time.advance(ttl.dividedBy(3));
				await().until(() -> locks.locks().stream().allMatch((lock) -> lock.renewals() == interval));
				assertThat(calls("pexpire")).isEqualTo(10_000);
				assertThat(calls("evalsha") + calls("eval")).as("in interval %d", interval).isLessThanOrEqualTo(110);
			}
			assertThat(leases).allMatch(LockLease::isValid);
			leases.forEach(LockLease::close);
		}
	}

	/** A paused server answers nothing, so these commands share one round trip. */
	@ParameterizedTest
	@Tag("extended")
	@EnumSource
	void keysAfterTheFirstAreSentTogether(LockMode mode) {
		List<LockRequest> requests = IntStream.range(10, 30)
			.mapToObj((i) -> LockRequest.of("k" + i).withMode(mode))
			.toList();
		try (SentCommands sent = new SentCommands(this.server);
				RedisDriver.Process proxied = RedisDriver.LETTUCE.process(sent.proxy().port());
				LockTemplate locks = new LockTemplate(proxied.backend(), LongTtl.settings("app"))) {
			CheckedThread caller = new CheckedThread(() -> locks.executeAll(requests, (lease) -> lease.fencingToken()));
			sent.before("{k11}", this.server::pause);
			caller.start();
			try {
				await().until(() -> sent.all().size() == 20);
			}
			finally {
				this.server.resume();
			}
			caller.assertSucceeds();
			await().until(() -> proxied.backend().findAll("app:{", 1).isEmpty());
		}
	}

	private long calls(String command) {
		String stat = this.server.info("cmdstat_" + command);
		return stat.isEmpty() ? 0 : Long.parseLong(stat.substring("calls=".length(), stat.indexOf(',')));
	}

}
