package org.lockspring.backend.internal;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;
import org.lockspring.LockMode;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.testing.Entries;
import org.lockspring.testing.LongTtl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The {@link BulkRequests} of a store whose client blocks. */
public abstract class BlockingBulkContract {

	protected abstract LockBackend backend();

	/** Return how many requests this thread has sent since the last call. */
	protected abstract int requests();

	/** Return how many requests acquire 20 free locks. */
	protected abstract int requestsForTwenty();

	@Test
	protected void twentyKeysShareTheirRequests() {
		acquireAll(attempts("first", 2));
		requests();
		List<LockEntry> entries = granted(attempts("k", 20));
		assertThat(requests()).isEqualTo(requestsForTwenty());
		entries.forEach(BlockingBulkContract::release);
		requests();
		List<LockEntry> later = granted(attempts("k", 20));
		assertThat(requests()).isEqualTo(requestsForTwenty());
		for (int i = 0; i < later.size(); i++) {
			assertThat(token(later.get(i))).isGreaterThan(token(entries.get(i)));
		}
	}

	@Test
	protected void eachKeyGetsItsOwnAnswer() {
		LockAttempt rival = attempt("k", LongTtl.VALUE);
		LockEntry held = Entries.granted(backend(), rival);
		LockEntry expired = Entries.granted(backend(), attempt("K", Duration.ofMillis(1)));
		await().until(() -> backend().find("K") == null);
		List<Acquisition> answers = acquireAll(List.of(attempt("K", LongTtl.VALUE), attempt("k", LongTtl.VALUE),
				new LockAttempt("é😀", "$owner", LockMode.EFFICIENCY, Duration.ofDays(1), "new")));
		assertThat(token(Entries.granted(answers.get(0)))).isGreaterThan(token(expired));
		assertThat(answers.get(1)).isInstanceOfSatisfying(Acquisition.Busy.class, (busy) -> {
			assertThat(busy.owner()).isEqualTo(rival.owner());
			assertThat(busy.retryAfter()).isPositive();
		});
		assertThat(Entries.granted(answers.get(2)).fencingToken()).isNull();
		assertThat(backend().find("é😀").remaining()).isGreaterThan(Duration.ofHours(23));
		assertThat(backend().find("K").remaining()).isLessThan(Duration.ofHours(23));
		List.of(held, Entries.granted(answers.get(0)), Entries.granted(answers.get(2)))
			.forEach(BlockingBulkContract::release);
	}

	@Test
	protected void resentRequestReturnsTheSameTokens() {
		List<LockAttempt> attempts = attempts("k", 3);
		List<Long> tokens = granted(attempts).stream().map(BlockingBulkContract::token).toList();
		assertThat(granted(attempts)).extracting(BlockingBulkContract::token).isEqualTo(tokens);
		assertThat(token(Entries.granted(backend(), attempts.get(1)))).isEqualTo(tokens.get(1));
	}

	@Test
	protected void tokenThatIsAheadOfTheClockStillRises() {
		granted(attempts("k", 2)).forEach(BlockingBulkContract::release);
		backend().raiseToken("k0001", 1L << 60).toCompletableFuture().join();
		assertThat(token(granted(attempts("k", 2)).get(1))).isEqualTo((1L << 60) + 1);
	}

	@Test
	protected void thousandKeysAreAcquiredAndFound() {
		List<LockAttempt> attempts = attempts("k", 1000);
		List<LockEntry> entries = granted(attempts);
		assertThat(entries).extracting((entry) -> entry.fencingToken().owner())
			.isEqualTo(attempts.stream().map(LockAttempt::owner).toList());
		assertThat(held(names(attempts))).hasSize(1000);
		assertThat(acquireAll(attempts("k", 1000))).hasSize(1000).hasOnlyElementsOfType(Acquisition.Busy.class);
	}

	@Test
	protected void oneRequestFindsTheLiveEntries() {
		release(granted(attempts("k", 3)).get(1));
		Entries.granted(backend(), attempt("k0003", Duration.ofMillis(1)));
		Entries.granted(backend(), attempt("other", LongTtl.VALUE));
		await().until(() -> backend().find("k0003") == null);
		requests();
		assertThat(held(names(attempts("k", 100)))).containsExactlyInAnyOrder("k0000", "k0002");
		assertThat(held(List.of())).isEmpty();
		assertThat(requests()).isOne();
	}

	/** Check that every attempt has failed, and that its withdrawal deletes its entry. */
	protected void assertWithdrawn(List<LockAttempt> attempts, List<CompletionStage<Acquisition>> answers) {
		assertThat(answers).hasSameSizeAs(attempts)
			.allSatisfy((answer) -> assertThat(answer).failsWithin(Duration.ZERO)
				.withThrowableThat()
				.withCauseInstanceOf(LockUnavailableException.class));
		assertThat(held(names(attempts))).hasSameSizeAs(attempts);
		attempts.forEach((attempt) -> assertThat(backend().withdraw(attempt).toCompletableFuture().join()).isTrue());
		assertThat(held(names(attempts))).isEmpty();
	}

	protected BulkRequests bulk() {
		return (BulkRequests) backend();
	}

	protected List<Acquisition> acquireAll(List<LockAttempt> attempts) {
		return bulk().acquireAll(attempts)
			.stream()
			.map(CompletionStage::toCompletableFuture)
			.map(CompletableFuture::join)
			.toList();
	}

	protected List<LockEntry> granted(List<LockAttempt> attempts) {
		return acquireAll(attempts).stream().map(Entries::granted).toList();
	}

	protected Set<String> held(List<String> names) {
		return bulk().held(names).toCompletableFuture().join();
	}

	protected static List<String> names(List<LockAttempt> attempts) {
		return attempts.stream().map(LockAttempt::name).toList();
	}

	protected static List<LockAttempt> attempts(String prefix, int count) {
		return new ArrayList<>(IntStream.range(0, count)
			.mapToObj((i) -> attempt(prefix + String.valueOf(10_000 + i).substring(1), LongTtl.VALUE))
			.toList());
	}

	protected static LockAttempt attempt(String name, Duration ttl) {
		return new LockAttempt(name, UUID.randomUUID().toString(), LockMode.CORRECTNESS, ttl, name);
	}

	protected static void release(LockEntry entry) {
		assertThat(entry.release().toCompletableFuture().join()).isEqualTo(Ownership.HELD);
	}

	protected static long token(LockEntry entry) {
		return entry.fencingToken().value();
	}

}
