package org.lockspring.outage;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.MappingSocketAddressResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.lockspring.outage.FailoverSequence.Event;
import org.lockspring.outage.FailoverSequence.Step;
import org.lockspring.outage.FailoverSequence.Trait;
import org.lockspring.testing.FaultProxy;
import org.lockspring.testing.Repetitions;
import org.lockspring.testing.UsesServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Runs two instances through sequences of faults, and checks three rules. Locks that have
 * reached the present master never go back to a former one. No write of the application
 * is repeated or lost between the faults. After each fault, the locks work again, and in
 * the end, their own connection closes.
 */
@Tag("slow")
@UsesServer("redis 7.0")
class GeneratedFailoverTests {

	/** Each has broken a rule. */
	private static final List<String> REGRESSIONS = List.of("POOLED: FREEZE WAKE RESET", "POOLED NO_RECONNECT: SWITCH");

	/** Longer than the interval of the probes. */
	private static final Duration OBSERVATION = Duration.ofMillis(1500);

	/** A sequence mostly waits for timeouts. */
	private final ExecutorService runners = Executors.newFixedThreadPool(4);

	@AfterEach
	void stop() {
		this.runners.shutdownNow();
	}

	@TestFactory
	List<DynamicTest> sequencesKeepTheRules() {
		return sequences().map((sequence) -> {
			CompletableFuture<Void> result = CompletableFuture.runAsync(() -> run(sequence), this.runners);
			return DynamicTest.dynamicTest(sequence.toString(),
					() -> assertThat(result).as("%s", sequence).succeedsWithin(Duration.ofMinutes(4)));
		}).toList();
	}

	private static Stream<FailoverSequence> sequences() {
		String chosen = System.getProperty("failover.sequence");
		if (chosen != null) {
			return Stream.of(chosen.split(",")).map(FailoverSequence::parse);
		}
		long first = Repetitions.seed(1) * 1000;
		return Stream.concat(REGRESSIONS.stream().map(FailoverSequence::parse),
				LongStream.range(first, first + Repetitions.count("failover.sequences", 3, 100))
					.mapToObj(FailoverSequence::generate));
	}

	private static void run(FailoverSequence sequence) {
		try (FailoverServers servers = sequence.has(Trait.SENTINEL) ? FailoverServers.withSentinel()
				: FailoverServers.withAddress(sequence.replicas())) {
			ClientResources resources = ClientResources.builder()
				.socketAddressResolver(MappingSocketAddressResolver.create(servers::resolve))
				.build();
			FailoverHistory history = new FailoverHistory(servers);
			try (FailoverInstance first = new FailoverInstance("first", sequence, servers, resources, history);
					FailoverInstance second = new FailoverInstance("second", sequence, servers, resources, history)) {
				new Run(sequence, servers, history, List.of(first, second)).check();
			}
			finally {
				resources.shutdown().awaitUninterruptibly();
			}
		}
	}

	private record Run(FailoverSequence sequence, FailoverServers servers, FailoverHistory history,
			List<FailoverInstance> instances) {

		void check() {
			storeCatalog();
			for (FailoverInstance instance : this.instances) {
				await().until(instance::pipeline);
				instance.startLoad();
			}
			awaitMaster();
			for (Step step : this.sequence.steps()) {
				apply(step.event());
				if (!step.hurried()) {
					observe(step.event());
				}
			}
			awaitGrants("the last fault");
			for (Event repair : this.sequence.repairs()) {
				apply(repair);
				observe(repair);
			}
			if (this.sequence.has(Trait.NO_RECONNECT)
					|| (this.sequence.has(Trait.POOLED) && this.sequence.has(Trait.READ_FROM))) {
				// The application's own connection may stay closed, or on a replica
				this.history.record(Event.RESET, () -> this.servers.relays().forEach(FaultProxy::cutAll));
				await().alias("the application works after a reset").until(() -> {
					apply(Event.RESET);
					return this.instances.stream().allMatch((instance) -> instance.push("after a reset"));
				});
			}
			awaitMaster();
			await().alias("the locks have closed their own connections").untilAsserted(this::assertNoOwnConnection);
			this.instances.forEach(FailoverInstance::stopLoad);
			assertThat(this.history.violations()).isEmpty();
			assertThat(this.history.acknowledgedWrites()).isPositive();
		}

		private void apply(Event event) {
			this.history.record(event, () -> {
				switch (event) {
					case FREEZE -> this.servers.freeze();
					case WAKE -> this.servers.wake();
					case DEMOTE -> this.servers.demote();
					case SWITCH -> this.servers.switchOver(() -> this.instances.forEach(FailoverInstance::rush));
					case RESTART -> {
						this.servers.master().restart();
						storeCatalog();
					}
					case SILENCE -> this.servers.relays().forEach(FaultProxy::silence);
					case HEAL -> this.servers.relays().forEach(FaultProxy::heal);
					case RESET -> this.instances.forEach(FailoverInstance::reset);
				}
			});
		}

		private void storeCatalog() {
			this.servers.master().command("SET", FailoverInstance.CATALOG, "x".repeat(200_000));
		}

		/** A relapse can take a probe's interval, so this also lets time pass. */
		private void observe(Event event) {
			awaitGrants(event.name());
			await().pollDelay(OBSERVATION).until(() -> true);
		}

		private void awaitGrants(String after) {
			List<Integer> before = this.instances.stream().map(FailoverInstance::grants).toList();
			for (int i = 0; i < before.size(); i++) {
				// The first one may have been under way
				int required = before.get(i) + 2;
				await().alias("the locks work after " + after)
					.until(this.instances.get(i)::grants, (grants) -> grants >= required);
			}
		}

		private void awaitMaster() {
			await().alias("the locks reach the master")
				.until(() -> this.instances.stream().allMatch(FailoverInstance::hasReachedMaster));
		}

		private void assertNoOwnConnection() {
			assertThat(this.instances).noneMatch(FailoverInstance::hasOwnConnection);
			// The others keep more, and a reset under load leaks connections of the
			// factory
			if (Stream.of(Trait.POOLED, Trait.READ_FROM, Trait.NO_RECONNECT).noneMatch(this.sequence::has)
					&& this.sequence.count(Event.RESET) == 0) {
				assertThat(this.servers.relays().stream().mapToInt(FaultProxy::connections).sum())
					.as("a blocking and a reactive connection for each instance")
					.isEqualTo(4);
			}
		}

	}

}
