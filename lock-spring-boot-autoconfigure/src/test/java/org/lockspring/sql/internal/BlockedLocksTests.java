package org.lockspring.sql.internal;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import org.apache.commons.logging.LogFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lockspring.sql.internal.Blockage.State;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The blocked keys if their database is slow or down, or if there are very many. */
@Tag("extended")
class BlockedLocksTests {

	private final BlockedLocks locks = new BlockedLocks();

	@AfterEach
	void close() {
		this.locks.close();
	}

	@Test
	void readersDoNotWaitForADatabaseThatDoesNotRespond() {
		CompletableFuture<State> response = new CompletableFuture<>();
		this.locks.add("db", List.of(blockage("key", response::join)), "");
		try {
			await().until(() -> this.locks.list().size() == 1);
		}
		finally {
			response.complete(State.FREE);
		}
		await().until(() -> this.locks.list().isEmpty());
	}

	@Test
	void timeoutIsNoBlockageUntilTheDatabaseConfirmsIt() {
		this.locks.suspect("db", blockage("down", () -> {
			throw new IllegalStateException();
		}), () -> "");
		this.locks.suspect("db", blockage("blocked", () -> State.BLOCKED), () -> "");
		await().until(() -> this.locks.find("db", "blocked") != null);
		assertThat(this.locks.list()).extracting(Blockage::resource).containsExactly("blocked");
	}

	@Test
	void memoryIsBounded() {
		this.locks.add("db",
				IntStream.range(0, 10_001).mapToObj((i) -> blockage("k" + i, () -> State.UNKNOWN)).toList(), "");
		assertThat(this.locks.list().size()).isEqualTo(10_000);
	}

	private static Blockage blockage(String resource, Supplier<State> check) {
		return new Blockage(LogFactory.getLog(BlockedLocksTests.class), resource) {

			@Override
			protected State check() {
				return check.get();
			}

		};
	}

}
