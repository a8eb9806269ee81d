package org.lockspring.actuate;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.actuate.internal.LocksEndpoint;
import org.lockspring.assumption.LockAssumptions;
import org.lockspring.assumption.UnmetAssumptions;
import org.lockspring.backend.Assumption;
import org.lockspring.core.HeldLocks;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.once.LockRuns;
import org.lockspring.sql.internal.BlockedLocks;
import org.lockspring.testing.LongTtl;

import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.Show;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** Every list has a limit, and the response says what it leaves out. */
class ActuatorLimitTests {

	private static final SecurityContext USER = SecurityContext.NONE;

	private final MemoryLockBackend store = new MemoryLockBackend();

	private final LockBackends backends = new LockBackends(this.store, this.store);

	private final LockSettings settings = LongTtl.settings("app");

	private final LockTemplate template = new LockTemplate(this.store, this.settings);

	private final LockAssumptions assumptions = new LockAssumptions(this.backends,
			() -> List.of(new LockAssumptions.Source("test", (mode) -> brokenAssumptions())), UnmetAssumptions.WARN,
			Duration.ZERO);

	private final List<LockLease> leases = new ArrayList<>();

	private final LocksEndpoint endpoint = endpoint(null);

	private static List<Assumption> brokenAssumptions() {
		return IntStream.range(0, 101)
			.mapToObj((i) -> Assumption.unchecked("number " + i).withEvidence(false, "").withRisk("a risk", "a remedy"))
			.toList();
	}

	private LocksEndpoint endpoint(LockRuns runs) {
		return new LocksEndpoint(this.template, new HeldLocks(this.backends, this.settings), this.assumptions,
				() -> runs, new BlockedLocks(), "app", Show.ALWAYS, Set.of());
	}

	@AfterEach
	void close() {
		this.leases.forEach(LockLease::close);
		this.assumptions.close();
		this.template.close();
	}

	private void hold(int count) {
		IntStream.range(0, count)
			.forEach((i) -> this.leases.add(this.template.acquireDetached(LockRequest.of("k" + i))));
	}

	@Test
	void limitBoundsTheLocksOfAllInstancesAndOfThisOne() {
		hold(120);
		Map<String, Object> ten = this.endpoint.locks(USER, null, 10);
		assertThat(ten).containsEntry("total", 120)
			.containsEntry("thisInstanceTotal", 120)
			.doesNotContainKey("totalCapped");
		assertLength(ten, 10, "allInstances", "thisInstance");
		assertLength(this.endpoint.locks(USER, null, null), 100, "allInstances", "thisInstance");
		assertLength(this.endpoint.locks(USER, null, Integer.MAX_VALUE), 120, "allInstances", "thisInstance");
	}

	@Test
	void totalThatOmitsLocksSaysSo() {
		hold(10_001);
		assertThat(this.endpoint.locks(USER, null, 1)).containsEntry("total", 10_000)
			.containsEntry("totalCapped", true)
			.containsEntry("thisInstanceTotal", 10_001);
	}

	@Test
	void limitBoundsTheCallersOfOneLock() {
		hold(1);
		LockRequest request = LockRequest.of("k0").withWaitTime(LongTtl.VALUE);
		List<CompletableFuture<Boolean>> waiting = IntStream.range(0, 3)
			.mapToObj((i) -> CompletableFuture.supplyAsync(() -> this.template.execute(request, (lease) -> true),
					(task) -> new Thread(task).start()))
			.toList();
		await().until(() -> this.template.locks().size() == 4);
		Map<String, ?> two = this.endpoint.find(USER, 2, "k0");
		assertLength(two, 2, "thisInstance");
		assertThat(two.get("thisInstanceTotal")).isEqualTo(4);
		assertLength(this.endpoint.find(USER, 0, "k0"), 0, "allInstances", "thisInstance");
		assertThat(this.endpoint.find(USER, 0, "free")).isNull();
		this.leases.get(0).close();
		waiting.forEach(CompletableFuture::join);
	}

	@Test
	void responseSaysWhetherThereAreMoreRuns() {
		LockRun run = new LockRun("k", "", null, LockRun.Outcome.COMMITTED, "app", Instant.EPOCH, Duration.ZERO);
		LockRuns runs = mock();
		given(runs.list(anyInt())).willAnswer((call) -> Collections.nCopies(Math.min(3, call.getArgument(0)), run));
		assertThat(endpoint(runs).locks(USER, null, 2)).containsEntry("runs", List.of(run, run))
			.containsEntry("moreRuns", true);
		assertThat(endpoint(runs).locks(USER, null, 3)).containsEntry("moreRuns", false);
	}

	@Test
	void assumptionsAndHealthDetailsAreBounded() {
		this.assumptions.use(LockMode.EFFICIENCY);
		this.assumptions.start();
		await().until(() -> !this.assumptions.latest().isEmpty());
		Map<String, ?> five = this.endpoint.find(USER, 5, "assumptions");
		assertLength(five, 5, "assumptions");
		assertThat(five.get("total")).isEqualTo(this.assumptions.latest().size());
		Map<String, Object> details = new LockHealthIndicator(this.template, this.backends, this.settings,
				this.assumptions, List::of)
			.health()
			.getDetails();
		assertLength(details, 100, "unmetAssumptions");
		assertThat(details).containsEntry("unmetAssumptionsTotal", this.assumptions.unmet().size());
	}

	private static void assertLength(Map<String, ?> response, int length, String... lists) {
		for (String list : lists) {
			assertThat(response.get(list)).as(list).asInstanceOf(LIST).hasSize(length);
		}
	}

}
