package org.lockspring.core.internal.section;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.internal.queue.LockCoordinator;

/**
 * Leaves a critical section when the work of its result has ended.
 *
 * @param request names the section in reports
 * @param threads leave it in place of the thread that completes a future, which may be an
 * event loop
 */
record SectionResults(LockedSection section, LockRequest request, ResultCheck results, Executor threads) {

	/**
	 * Leave now, or after the unfinished futures in a result.
	 * @return the result for the caller
	 */
	@SuppressWarnings("unchecked") // the copy of a future has the same class
	<T extends @Nullable Object> T leaveAfterValue(T result) {
		try {
			List<Object> futures = this.results.futuresOf(result, this.request);
			if (!futures.isEmpty()) {
				if (result instanceof CompletableFuture<?> stage && stage.getClass() == CompletableFuture.class) {
					return (T) leaveAfterStage(stage);
				}
				// No other type can be replaced by one that tells the outcome
				var unused = all(futures).whenCompleteAsync((value, failure) -> leaveQuietly(failure), this.threads);
				return result;
			}
		}
		catch (Throwable ex) {
			this.section.leave(ex);
			throw ex;
		}
		this.section.leave(null);
		return result;
	}

	private static CompletableFuture<Void> all(List<Object> futures) {
		return CompletableFuture.allOf(futures.stream()
			.map((future) -> Stages.of(future).toCompletableFuture())
			.toArray(CompletableFuture<?>[]::new));
	}

	private void leaveQuietly(@Nullable Throwable failure) {
		if (failure != null) {
			this.section.cancel();
		}
		else {
			this.section.close();
		}
	}

	/** Return a future that completes like a stage, after the section was left. */
	<T extends @Nullable Object> CompletableFuture<T> leaveAfterStage(CompletableFuture<T> stage) {
		// A caller that cancels the result does not cancel the stage, whose work goes on
		CompletableFuture<T> result = new CompletableFuture<>();
		var unused = stage.whenCompleteAsync((value, failure) -> {
			try {
				if (failure != null) {
					this.section.leave(LockCoordinator.cause(failure));
					result.completeExceptionally(failure);
				}
				else {
					result.complete(leaveAfterValue(value));
				}
			}
			catch (RuntimeException | Error ex) {
				result.completeExceptionally(ex);
			}
		}, stage.isDone() ? Runnable::run : this.threads);
		return result;
	}

}
