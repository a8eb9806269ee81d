package org.lockspring.autoconfigure.internal.check;

import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.autoconfigure.internal.check.TraceSource.Search;
import org.lockspring.autoconfigure.internal.check.TraceSource.Trace;
import org.lockspring.backend.LockBackend;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.Timeouts;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Reports locks that have moved to another store because the class path has changed. No
 * property names their backend, and a store of the application has traces of a different
 * one.
 *
 * @param unnamed the modes whose backend is not named, each with its property
 * @param running the search that continues in the background, if there is one
 */
public record BackendMoveCheck(ListableBeanFactory beanFactory, Map<LockMode, String> unnamed, String namespace,
		List<TraceSource> sources, Reporter reporter, AtomicReference<CompletableFuture<?>> running)
		implements
			SmartInitializingSingleton,
			DisposableBean,
			AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(BackendMoveCheck.class);

	/** All that a store that is down can add to the startup time. */
	private static final Duration CONNECTION_WAIT = Duration.ofSeconds(1);

	@Override
	public void afterSingletonsInstantiated() {
		Map<LockMode, String> chosen = new EnumMap<>(LockMode.class);
		Set<String> used = new HashSet<>();
		try {
			if (this.beanFactory.containsBean("distributedLockBackends")) {
				LockBackends backends = this.beanFactory.getBean(LockBackends.class);
				for (LockMode mode : LockMode.values()) {
					Optional.ofNullable(backends.get(mode)).ifPresent((backend) -> {
						used.add(backend.name());
						if (this.unnamed.containsKey(mode) && isAutoConfigured(backend)) {
							chosen.put(mode, backend.name());
						}
					});
				}
			}
		}
		catch (BeansException ex) {
			logger.debug("The check for a changed lock backend is skipped, because "
					+ "a lazy backend bean cannot be created", ex);
			return;
		}
		if (!chosen.isEmpty()) {
			// All findings have the same remedy
			AtomicBoolean first = new AtomicBoolean(true);
			this.sources.forEach((source) -> run(searches(source, chosen, used), (trace, fail) -> {
				if (first.getAndSet(false)) {
					this.reporter.report(describe(trace, chosen), fail);
				}
			}));
		}
	}

	/** A pool that is closed while the search starts it would keep its connections. */
	@Override
	public void destroy() {
		CompletableFuture<?> search = this.running.get();
		if (search != null) {
			Timeouts.await(search, CONNECTION_WAIT);
		}
	}

	private boolean isAutoConfigured(LockBackend backend) {
		return Arrays.stream(this.beanFactory.getBeanNamesForType(LockBackend.class, false, false))
			.anyMatch((name) -> name.startsWith("distributedLock") && this.beanFactory.getBean(name).equals(backend));
	}

	private List<Search> searches(TraceSource source, Map<LockMode, String> chosen, Set<String> used) {
		try {
			return source.searches(this.namespace, chosen, used);
		}
		catch (BeansException ex) {
			logger.debug("The check for a changed lock backend skips a store whose "
					+ "lazy connection bean cannot be created", ex);
			return List.of();
		}
	}

	/**
	 * Search on another thread, because a driver may wait for minutes to connect.
	 * @param finding receives a trace, and whether it stops the application
	 */
	private void run(List<Search> searches, BiConsumer<Trace, Boolean> finding) {
		if (searches.isEmpty()) {
			return;
		}
		CompletableFuture<Boolean> connected = new CompletableFuture<>();
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor("lock-backend-check-");
		executor.setDaemon(true);
		CompletableFuture<Optional<Trace>> found = CompletableFuture
			.supplyAsync(() -> searches.stream()
				.flatMap((search) -> search.question().apply(() -> connected.complete(true)).stream())
				.findFirst(), executor)
			.exceptionally((ex) -> {
				logger.debug("The check for a changed lock backend cannot search a store for earlier locks", ex);
				return Optional.empty();
			});
		// The start does not wait for a warning
		if (this.reporter.isFailing() && Timeouts.await(CompletableFuture.anyOf(connected, found), CONNECTION_WAIT)
				&& Timeouts.await(found, searches.get(0).timeout())) {
			found.join().ifPresent((trace) -> finding.accept(trace, true));
		}
		else {
			CompletableFuture<?> late = found
				.thenAccept((result) -> result.ifPresent((trace) -> finding.accept(trace, false)));
			CompletableFuture<?> earlier = this.running.get();
			this.running.set((earlier != null) ? CompletableFuture.allOf(earlier, late) : late);
		}
	}

	private Report describe(Trace trace, Map<LockMode, String> chosen) {
		List<LockMode> modes = trace.modes().stream().sorted().toList();
		return new Report(Risk.BACKEND_MOVED, true, join(modes, this.unnamed::get),
				("no backend is named, so the locks are now in '%s', but %s shows that the namespace %s had them in '%s'. "
						+ "Instances that still use it are not excluded, and CORRECTNESS keys with tokens from there "
						+ "fail at the call")
					.formatted(chosen.get(modes.get(0)), trace.place(), LockRequest.describe(this.namespace),
							trace.former()),
				("To keep the locks where they were, set %s, with its client on the class path. To move them, stop the old "
						+ "instances%s, and set %s")
					.formatted(join(modes, (mode) -> this.unnamed.get(mode) + "=" + trace.former()),
							this.sources.stream()
								.map((source) -> source.preparation(trace.former()))
								.collect(Collectors.joining()),
							join(modes, (mode) -> this.unnamed.get(mode) + "=" + chosen.get(mode))));
	}

	private static String join(List<LockMode> modes, Function<LockMode, @Nullable String> text) {
		return modes.stream().map(text).collect(Collectors.joining(" and "));
	}

}
