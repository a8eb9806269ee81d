package org.lockspring.fencing;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lockspring.LockUnavailableException;
import org.lockspring.testing.Repetitions;
import org.springframework.dao.ConcurrencyFailureException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that every guarded resource withstands two instances that both believe to hold
 * the same lock. Each of them reads a number and writes it back with one added.
 */
public abstract class GuardedResourceContract {

	/** Create a resource that contains zero. */
	protected abstract Resource create();

	/**
	 * Each letter is the next request of the holder with the older or the newer token.
	 */
	@ParameterizedTest(name = "{0}")
	@CsvSource({ "a stale write after that of the new holder, OONNNO",
			"a stale write between the read and the write of the new holder, OONNON",
			"two concurrent claims of which the older comes last, NONNOO",
			"two concurrent claims of which the older comes first, ONNONO" })
	void staleHolderOverwritesNothing(String name, String order) {
		assertNothingIsLost(order);
	}

	@Test
	void noOrderOfTheRequestsLosesAnUpdate() {
		Resource sample = create();
		orders(sample.increment(token(1)).size(), sample.increment(token(2)).size()).forEach(this::assertNothingIsLost);
	}

	@Test
	void holdersThatRunAtOnceLoseNoUpdate() throws Exception {
		ExecutorService threads = Executors.newFixedThreadPool(4);
		try {
			Resource resource = create();
			int increments = 0;
			int rounds = Repetitions.count(8, 25);
			for (int round = 0; round < rounds; round++) {
				List<Callable<Integer>> holders = new ArrayList<>();
				for (int i = 1; i <= 4; i++) {
					Holder holder = new Holder(resource, token(4 * round + i));
					holders.add(() -> {
						holder.finish();
						return holder.increments;
					});
				}
				for (Future<Integer> holder : threads.invokeAll(holders)) {
					increments += holder.get();
				}
			}
			assertThat(resource.number()).isEqualTo(increments);
			assertThat(increments).isGreaterThanOrEqualTo(rounds);
		}
		finally {
			threads.shutdownNow();
		}
	}

	private void assertNothingIsLost(String order) {
		Resource resource = create();
		Holder older = new Holder(resource, token(1));
		Holder newer = new Holder(resource, token(2));
		order.chars().forEach((next) -> ((next == 'O') ? older : newer).send());
		while (!older.isDone() || !newer.isDone()) {
			older.send();
			newer.send();
		}
		assertThat(resource.number()).as("the number after %s", order).isEqualTo(older.increments + newer.increments);
		assertThat(newer.increments).as("increments by the newer holder in %s", order).isOne();
	}

	private static Stream<String> orders(int older, int newer) {
		return (older == 0 || newer == 0) ? Stream.of("O".repeat(older) + "N".repeat(newer)) : Stream.concat(
				orders(older - 1, newer).map((rest) -> "O" + rest), orders(older, newer - 1).map((rest) -> "N" + rest));
	}

	private static FencingToken token(long value) {
		// Lua rounds numbers of this size to even ones
		return new FencingToken((1L << 53) + value, "owner-" + value);
	}

	/** Something that contains a number. */
	protected interface Resource {

		/**
		 * Return a critical section that adds one to the number, as an instance of its
		 * own. Other holders can send theirs between any two requests.
		 * @param token the token of the holder
		 * @return the requests, in their order. One that fails because another holder is
		 * in the way can be repeated
		 */
		List<Runnable> increment(FencingToken token);

		long number();

	}

	private static final class Holder {

		private final Deque<Runnable> requests;

		private int increments;

		Holder(Resource resource, FencingToken token) {
			this.requests = new ArrayDeque<>(resource.increment(token));
		}

		boolean isDone() {
			return this.requests.isEmpty();
		}

		void finish() {
			while (!isDone()) {
				send();
			}
		}

		/** Send the next request, unless the resource has refused this holder. */
		void send() {
			if (isDone()) {
				return;
			}
			try {
				this.requests.element().run();
				this.requests.remove();
				this.increments = isDone() ? 1 : 0;
			}
			catch (StaleFencingTokenException ex) {
				this.requests.clear();
			}
			catch (ConcurrencyFailureException | LockUnavailableException ex) {
				// The other holder is in the way
			}
		}

	}

}
