package org.lockspring.core.internal.section;

import java.lang.reflect.Proxy;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;

import org.jspecify.annotations.Nullable;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Turns the futures that critical sections return into stages. */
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
		if (!(result instanceof Future)) {
			return ofJob(result);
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

	/** Follow a coroutine to its end. By reflection, because Kotlin is optional. */
	private static CompletionStage<@Nullable Object> ofJob(Object job) {
		ClassLoader loader = job.getClass().getClassLoader();
		Class<?> function = ClassUtils.resolveClassName("kotlin.jvm.functions.Function1", loader);
		CompletableFuture<@Nullable Object> stage = new CompletableFuture<>();
		Object handler = Proxy.newProxyInstance(loader, new Class<?>[] { function }, (proxy, method,
				args) -> ReflectionUtils.isObjectMethod(method) ? method.invoke(stage, args) : stage.complete(null));
		Class<?> type = ClassUtils.resolveClassName("kotlinx.coroutines.Job", loader);
		ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "invokeOnCompletion", function), job, handler);
		return stage;
	}

}
