package org.lockspring.autoconfigure.internal.check;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.autoconfigure.internal.check.TraceSource.Search;
import org.lockspring.autoconfigure.internal.check.TraceSource.Trace;
import org.lockspring.internal.Timeouts;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Searches each store for earlier locks on a thread of its own, because a driver may wait
 * for minutes to connect.
 */
final class TraceSearch {

	private static final Log logger = LogFactory.getLog(TraceSearch.class);

	private final List<Store> stores;

	private final Consumer<Trace> finding;

	private volatile boolean failed;

	/**
	 * Prepare a search.
	 * @param stores the questions to each store, in their order
	 * @param complete whether no store is missing
	 */
	TraceSearch(List<List<Search>> stores, boolean complete, Consumer<Trace> finding) {
		this.stores = stores.stream()
			.filter((questions) -> !questions.isEmpty())
			.map((questions) -> new Store(questions, new CompletableFuture<>(), new CompletableFuture<>()))
			.toList();
		this.failed = !complete;
		this.finding = finding;
	}

	void start() {
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor("lock-backend-check-");
		executor.setDaemon(true);
		this.stores.forEach((store) -> executor.execute(() -> ask(store)));
	}

	private void ask(Store store) {
		try {
			store.questions.stream()
				.flatMap((search) -> search.question().apply(() -> store.connected.complete(true)).stream())
				.findFirst()
				.ifPresent(this.finding);
		}
		catch (RuntimeException ex) {
			logger.debug("The check for a changed lock backend cannot search a store for earlier locks", ex);
			this.failed = true;
		}
		finally {
			store.ended.complete(true);
			store.connected.complete(true);
		}
	}

	/** Return whether the search has ended, and a store could not be asked. */
	boolean hasFailed() {
		return end().isDone() && this.failed;
	}

	CompletableFuture<?> end() {
		return all(Store::ended);
	}

	/** Return whether no store is still connecting. */
	boolean awaitConnections(Duration timeout) {
		return Timeouts.await(all(Store::connected), timeout);
	}

	void awaitResponses() {
		Timeouts.await(end(), timeout());
	}

	/** Wait for the stores' timeout to connect, and again for the responses. */
	void awaitEnd() {
		if (awaitConnections(timeout())) {
			awaitResponses();
		}
	}

	private Duration timeout() {
		return this.stores.stream()
			.map((store) -> store.questions.get(0).timeout())
			.max(Comparator.naturalOrder())
			.orElse(Duration.ZERO);
	}

	private CompletableFuture<?> all(Function<Store, CompletableFuture<Boolean>> event) {
		return CompletableFuture.allOf(this.stores.stream().map(event).toArray(CompletableFuture<?>[]::new));
	}

	private record Store(List<Search> questions, CompletableFuture<Boolean> connected,
			CompletableFuture<Boolean> ended) {
	}

}
