package org.lockspring.annotation.internal.call;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.util.Assert;

/** Turns the futures that locked methods return into stages. */
public final class Stages {

	/** Waits, on a thread each, for futures that do not report their completion. */
	private static final SimpleAsyncTaskExecutor waiting = new SimpleAsyncTaskExecutor("lock-future-");

	static {
		waiting.setDaemon(true);
	}

	private Stages() {
	}

	@SuppressWarnings("unchecked")
	public static CompletionStage<@Nullable Object> of(@Nullable Object result) {
		Assert.state(result != null, "The method returned null instead of a future");
		if (result instanceof CompletionStage<?> stage) {
			return (CompletionStage<@Nullable Object>) stage;
		}
		Future<@Nullable Object> future = (Future<@Nullable Object>) result;
		CompletableFuture<@Nullable Object> stage = new CompletableFuture<>();
		Executor executor = future.isDone() ? Runnable::run : waiting;
		executor.execute(() -> {
			try {
				stage.complete(future.get());
			}
			catch (ExecutionException ex) {
				stage.completeExceptionally((ex.getCause() != null) ? ex.getCause() : ex);
			}
			catch (CancellationException | InterruptedException ex) {
				stage.completeExceptionally(ex);
			}
		});
		return stage;
	}

}
