package org.lockspring.core;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.hook.LeaseHooks;
import org.lockspring.core.internal.section.AsyncCaller;
import org.lockspring.core.internal.section.LockedSection;
import org.lockspring.core.internal.section.PendingSection;
import org.lockspring.core.internal.section.SectionRequest;
import org.lockspring.core.internal.section.Sections;
import org.lockspring.memory.MemoryLockBackend;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.Repetitions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Seeded calls for overlapping sets of keys and permits, in two processes whose threads
 * run in a random order. Some calls are cancelled, and a participant refuses some leases.
 */
class SeveralLocksModelTests {

	private static final Map<String, Integer> PERMITS = Map.of("a", 1, "b", 1, "c", 2, "d", 3, "e", 1, "f", 1, "g", 1);

	private static final long MILLIS = 1_000_000;

	@Test
	void everyCallGetsAllOfItsLocksOrLeavesNothingBehind() {
		check(false);
	}

	@Test
	@Tag("extended")
	void theSameHoldsForBatchesAndLookups() {
		check(true);
	}

	private static void check(boolean bulk) {
		Map<String, Integer> outcomes = new HashMap<>();
		for (int seed = 1; seed <= Repetitions.count(100, 300); seed++) {
			assertThatNoException().as("seed %d", seed).isThrownBy(new Run(seed, bulk, outcomes)::check);
		}
		assertThat(outcomes).containsOnlyKeys("ran", "busy", "cancelled", "refused");
	}

	private static final class Run extends VirtualTime implements LeaseHooks {

		private final Random random;

		private final boolean bulk;

		private final Map<String, Integer> outcomes;

		private final MemoryLockBackend store = store();

		private final Map<String, Integer> running = new HashMap<>();

		/** The events of each observed lock. */
		private final List<List<LeaseEvent>> observed = new ArrayList<>();

		private int unanswered;

		Run(int seed, boolean bulk, Map<String, Integer> outcomes) {
			this.bulk = bulk;
			this.random = new Random(seed);
			this.outcomes = outcomes;
		}

		void check() {
			List<LockTemplate> processes = List.of(process(), process());
			for (int i = 0; i < 20; i++) {
				later(200, () -> call(processes.get(this.random.nextInt(2)).sections()));
			}
			// Long enough for every patient call, and much shorter than the ttl
			advance(Duration.ofSeconds(30));
			assertThat(this.unanswered).isZero();
			assertThat(this.store.findAll("", 10)).isEmpty();
			assertThat(processes).allMatch(LockTemplate::isIdle);
			assertThat(this.observed).allSatisfy((events) -> assertThat(events.toString())
				.matches("\\[(WAITING, (BUSY|INTERRUPTED|ACQUIRED(, HANDED_OVER|, TOKEN_UNUSED)*, RELEASED))?]"));
		}

		private LockTemplate process() {
			return template(this.bulk ? new BulkBackend(this.store, this) : this.store, LongTtl.settings("app"),
					List.of(this), this, (event) -> {
					});
		}

		private void call(Sections sections) {
			boolean patient = this.random.nextBoolean();
			List<LockRequest> requests = Stream.generate(() -> request(patient))
				.limit(1 + this.random.nextInt(this.bulk ? 8 : 4))
				.toList();
			AsyncCaller caller = new AsyncCaller(this);
			PendingSection pending = sections
				.open(SectionRequest.of(sections.engine(), requests, SectionRequest.Use.CALLBACK, true), caller);
			this.unanswered++;
			caller.whenDone(pending::isDone, () -> {
				this.unanswered--;
				this.outcomes.merge(answered(pending, requests, patient), 1, Integer::sum);
			});
			if (this.random.nextInt(5) == 0) {
				later(this.random.nextBoolean() ? 3 : 100, pending::cancel);
			}
		}

		private LockRequest request(boolean patient) {
			String key = String.valueOf((char) ('a' + this.random.nextInt(this.bulk ? PERMITS.size() : 4)));
			return LockRequest.of(key)
				.withPermits(PERMITS.get(key))
				.withMode((PERMITS.get(key) == 1 && this.random.nextBoolean()) ? LockMode.CORRECTNESS
						: LockMode.EFFICIENCY)
				.withWaitTime(patient ? Duration.ofMinutes(5) : Duration.ofMillis(this.random.nextInt(3) * 20L));
		}

		private String answered(PendingSection pending, List<LockRequest> requests, boolean patient) {
			try {
				run(pending.get(), requests.stream().map(LockRequest::key).distinct().sorted().toList());
				return "ran";
			}
			catch (LockNotAcquiredException ex) {
				assertThat(patient).isFalse();
				assertThat(requests).extracting(LockRequest::key).contains(ex.getKey());
				return "busy";
			}
			catch (CancellationException ex) {
				return "cancelled";
			}
			catch (Refusal ex) {
				return "refused";
			}
		}

		private void run(LockedSection section, List<String> keys) {
			assertThat(section.leases()).allMatch(LockLease::isValid).extracting(LockLease::key).isEqualTo(keys);
			section.leases().forEach(LockLease::fencingToken);
			keys.forEach((key) -> assertThat(this.running.merge(key, 1, Integer::sum))
				.isLessThanOrEqualTo(PERMITS.get(key)));
			section.use();
			later(30, () -> {
				keys.forEach((key) -> this.running.merge(key, -1, Integer::sum));
				section.leave(null);
			});
		}

		@Override
		public Consumer<LeaseEvent> observe(LockRequest request, String backend) {
			List<LeaseEvent> events = new ArrayList<>();
			this.observed.add(events);
			return events::add;
		}

		@Override
		public void acquired(LockLease lease) {
			if (this.random.nextInt(20) == 0) {
				throw new Refusal();
			}
		}

		@Override
		public boolean recovers(Throwable refusal) {
			return this.random.nextBoolean();
		}

		@Override
		public void execute(Runnable task) {
			later(2, task);
		}

		private void later(int maxMillis, Runnable task) {
			var unused = schedule(this.random.nextLong(maxMillis * MILLIS), task);
		}

	}

	private static final class Refusal extends RuntimeException {

	}

}
