package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockEntry;
import org.lockspring.fencing.FencingToken;
import org.lockspring.testing.Repetitions;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A process that polls gets a lock that others take in a loop. The state machines run on
 * a virtual clock, against a store without signals.
 */
@Tag("slow")
class StarvationTests {

	private static final long MILLI = Duration.ofMillis(1).toNanos();

	private static final long SECOND = Duration.ofSeconds(1).toNanos();

	@ParameterizedTest
	@CsvSource({ "1, 1", "1, 2", "2, 1", "2, 2" })
	void waiterGetsInWithinTenSecondsAndTwentyTurns(int processes, int threads) {
		for (long hold : List.of(MILLI, 50 * MILLI, SECOND, 20 * SECOND)) {
			for (long roundTrip : List.of(MILLI / 5, 3 * MILLI)) {
				for (int seed = 0; seed < Repetitions.count(5, 20); seed++) {
					World world = new World(seed, roundTrip);
					for (int i = 0; i < processes; i++) {
						Node busy = world.node(1, hold);
						IntStream.range(0, threads).forEach((thread) -> busy.enter());
					}
					world.runUntil(world.now + world.random.nextLong(2 * SECOND), () -> false);
					// Like a reader in a database, it needs the lock to stay free for a
					// while
					Node waiter = world.node(3, hold);
					waiter.enter();
					world.runUntil(world.now + 10 * SECOND + 20 * hold, () -> waiter.grants > 0);
					assertThat(waiter.grants).as("hold %d, round trip %d, seed %d", hold, roundTrip, seed).isPositive();
				}
			}
		}
	}

	@Test
	void processWithoutRivalsLosesAFewPercent() {
		World world = new World(0, MILLI / 5);
		Node alone = world.node(1, 50 * MILLI);
		alone.enter();
		world.runUntil(world.now + 100 * SECOND, () -> false);
		assertThat(alone.grants).isBetween(1900, 1960);
	}

	@Test
	void pollingSlowsDownAgainWhileOneHolderKeepsTheLock() {
		Backoff backoff = new Backoff();
		IntStream.range(0, 10).forEach((holder) -> backoff.busy("holder " + holder, 0, 0));
		assertThat(LongStream.range(0, 10).map((poll) -> backoff.next(0, false))).containsOnly(10 * MILLI);
		assertThat(LongStream.range(0, 10).map((poll) -> backoff.next(60 * SECOND, false))).endsWith(200 * MILLI);
	}

	@Test
	void storeThatOnlyTimesOutGetsNoGrowingLoad() {
		World world = new World(0, SECOND);
		world.overloaded = true;
		world.node(1, MILLI).enter();
		world.runUntil(world.now + 120 * SECOND, () -> false);
		// An acquisition, the withdrawal of the previous one, and one repeated withdrawal
		assertThat(world.mostPending).isBetween(2, 3);
	}

	private static final class World {

		final Random random;

		final long roundTrip;

		final PriorityQueue<Step> steps = new PriorityQueue<>(
				Comparator.comparingLong(Step::time).thenComparingLong(Step::number));

		long now;

		long count;

		String owner;

		boolean overloaded;

		int pending;

		int mostPending;

		World(int seed, long roundTrip) {
			this.random = new Random(seed);
			// Any uptime up to 18 years
			this.now = new Random(~seed).nextLong(1L << 59) >> Math.floorMod(seed, 40);
			this.roundTrip = roundTrip;
		}

		Node node(int statements, long hold) {
			return new Node(this, statements, hold);
		}

		void after(long delay, Runnable action) {
			this.steps.add(new Step(this.now + delay, this.count++, action));
		}

		void runUntil(long end, BooleanSupplier done) {
			while (!done.getAsBoolean() && this.steps.peek().time() <= end) {
				Step step = this.steps.remove();
				this.now = step.time();
				step.action().run();
			}
		}

	}

	private record Step(long time, long number, Runnable action) {

	}

	/** A process whose threads ask again as soon as they have left the lock. */
	private static final class Node {

		final World world;

		final int statements;

		final long hold;

		final Rules rules;

		LockStateMachine line;

		long tickAt = -1;

		int grants;

		Node(World world, int statements, long hold) {
			this.world = world;
			this.statements = statements;
			this.hold = hold;
			this.rules = Lines.rules(Lines.LIMITS, () -> "owner " + world.count++, world.random::nextDouble);
		}

		void enter() {
			on(new Event.Enter(new TestCaller(this.world.count++, this.world.now)));
		}

		List<Effect> on(Event event) {
			if (this.line == null || this.line.isIdle()) {
				this.line = new LockStateMachine("app:{k}", this.rules);
			}
			List<Effect> effects = this.line.on(event, this.world.now);
			long next = this.line.next();
			if (next != this.tickAt && next < Long.MAX_VALUE) {
				this.tickAt = next;
				this.world.after(next - this.world.now, () -> tick(next));
			}
			effects.forEach(this::carryOut);
			return effects;
		}

		void tick(long time) {
			if (time == this.tickAt) {
				this.tickAt = -1;
				on(new Event.Tick());
			}
		}

		void carryOut(Effect effect) {
			long half = this.world.roundTrip / 2;
			if (this.world.overloaded && effect instanceof Effect.Acquire acquire) {
				timeOut(new Event.Answered(acquire.attempt(), null, new LockUnavailableException("timeout", null, true),
						0));
			}
			else if (this.world.overloaded && effect instanceof Effect.Release release) {
				timeOut(new Event.Released(release.attempt(), null));
			}
			else if (effect instanceof Effect.Acquire acquire) {
				long sentAt = this.world.now;
				this.world.after(half, () -> arrive(acquire.attempt(), sentAt, this.statements));
			}
			else if (effect instanceof Effect.Release release) {
				this.world.after(half, () -> {
					this.world.owner = release.attempt().owner().equals(this.world.owner) ? null : this.world.owner;
					this.world.after(half, () -> on(new Event.Released(release.attempt(), true)));
				});
			}
			else if (effect instanceof Effect.Grant grant) {
				this.grants++;
				this.world.after(this.hold, () -> {
					boolean released = on(new Event.Leave(grant.caller(), true)).stream()
						.anyMatch(Effect.Release.class::isInstance);
					this.world.after(released ? this.world.roundTrip + 1 : 0, this::enter);
				});
			}
		}

		void timeOut(Event event) {
			this.world.mostPending = Math.max(this.world.mostPending, ++this.world.pending);
			this.world.after(this.world.roundTrip, () -> {
				this.world.pending--;
				on(event);
			});
		}

		void arrive(LockAttempt attempt, long sentAt, int left) {
			String holder = this.world.owner;
			if (holder == null && left > 1) {
				this.world.after(this.world.roundTrip, () -> arrive(attempt, sentAt, left - 1));
				return;
			}
			this.world.owner = (holder != null) ? holder : attempt.owner();
			Acquisition answer = (holder != null) ? new Acquisition.Busy(null, holder)
					: new Acquisition.Granted(new Entry());
			this.world.after(this.world.roundTrip / 2, () -> on(new Event.Answered(attempt, answer, null, sentAt)));
		}

	}

	private record TestCaller(long number, long start) implements Caller {

		private static final LockRequest REQUEST = LockRequest.of("k")
			.withTtl(Duration.ofHours(1))
			.withWaitTime(Duration.ofHours(24))
			.withMaxHold(Duration.ofHours(1));

		@Override
		public LockRequest request() {
			return REQUEST;
		}

		@Override
		public long deadline() {
			return this.start + Duration.ofHours(24).toNanos();
		}

	}

	/** The state machine never sends a request itself. */
	private record Entry() implements LockEntry {

		@Override
		public FencingToken fencingToken() {
			return null;
		}

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			throw new UnsupportedOperationException();
		}

		@Override
		public CompletionStage<Ownership> release() {
			throw new UnsupportedOperationException();
		}

		@Override
		public boolean isTransferable() {
			return true;
		}

	}

}
