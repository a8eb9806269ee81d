package org.lockspring.web;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

import org.lockspring.testing.H2Sessions;

import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The orders that break naive guards. The old holder of a lock has token 1, and the new
 * one has token 2. Both sell one piece of the same stock.
 */
enum Interleaving {

	/** A stalled holder writes after the claim of the next one. */
	STALE_AFTER_NEW((sales) -> {
		sales.hold("old has entered");
		CompletableFuture<Integer> old = sales.sell("old", 1);
		sales.awaitStep("old has entered");
		assertThat(sales.sell("new", 2).join()).isEqualTo(200);
		sales.release("old has entered");
		assertThat(old.join()).isEqualTo(409);
		assertThat(sales.amount()).isEqualTo(Sales.STOCK - 1);
	}),

	/** A stalled holder writes after the next one has read, and before that writes. */
	STALE_WITHIN_NEW((sales) -> {
		sales.hold("new has read");
		CompletableFuture<Integer> latest = sales.sell("new", 2);
		sales.awaitStep("new has read");
		CompletableFuture<Integer> old = sales.sell("old", 1);
		sales.awaitWaiting(old);
		sales.release("new has read");
		assertThat(List.of(latest.join(), old.join())).containsExactly(200, 409);
		assertThat(sales.amount()).isEqualTo(Sales.STOCK - 1);
	}),

	/** The next holder claims while the transaction of the former one is open. */
	CONCURRENT((sales) -> {
		sales.hold("old has read");
		CompletableFuture<Integer> old = sales.sell("old", 1);
		sales.awaitStep("old has read");
		CompletableFuture<Integer> latest = sales.sell("new", 2);
		sales.awaitWaiting(latest);
		sales.release("old has read");
		assertThat(List.of(old.join(), latest.join())).containsExactly(200, 200);
		assertThat(sales.amount()).isEqualTo(Sales.STOCK - 2);
	});

	private final Consumer<Sales> order;

	Interleaving(Consumer<Sales> order) {
		this.order = order;
	}

	void run(Sales sales) {
		this.order.accept(sales);
	}

	/**
	 * The sales of one stock, which is a row in an H2 database.
	 *
	 * @param id the id of the stock, with which the names of all steps begin
	 * @param client sells one piece for the holder with a token, and returns the status
	 */
	record Sales(int id, Warehouse.HeldSteps steps, JdbcTemplate jdbc,
			BiFunction<String, Long, CompletableFuture<Integer>> client) {

		static final int STOCK = 10;

		CompletableFuture<Integer> sell(String holder, long token) {
			return this.client.apply(holder, token);
		}

		void hold(String step) {
			this.steps.hold(this.id + step);
		}

		void release(String step) {
			this.steps.release(this.id + step);
		}

		void awaitStep(String step) {
			until(() -> this.steps.isReached(this.id + step));
		}

		/** Wait until a request has to wait for another one, or has ended. */
		void awaitWaiting(CompletableFuture<?> request) {
			until(() -> request.isDone() || H2Sessions.anyWaits(this.jdbc));
		}

		int amount() {
			return this.jdbc.queryForObject("SELECT amount FROM stock WHERE id = ?", Integer.class, this.id);
		}

		private static void until(Callable<Boolean> condition) {
			await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5)).until(condition);
		}

	}

}
