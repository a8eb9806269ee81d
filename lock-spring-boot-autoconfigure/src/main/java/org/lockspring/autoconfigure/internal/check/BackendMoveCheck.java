package org.lockspring.autoconfigure.internal.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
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
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.internal.hook.NamedLockListener;
import org.lockspring.internal.Timeouts;
import org.lockspring.internal.report.Mistakes;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.internal.report.StartCheck;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Refuses locks that have moved to another store because the class path has changed. No
 * property names their backend, and a store of the application has traces of a different
 * one. The start waits briefly for the search, and the first lock for the rest.
 */
public final class BackendMoveCheck implements LeaseParticipant, NamedLockListener, StartCheck, DisposableBean {

	private static final Log logger = LogFactory.getLog(BackendMoveCheck.class);

	/** All that a store that is down can add to the startup time. */
	private static final Duration CONNECTION_WAIT = Duration.ofSeconds(1);

	private final ListableBeanFactory beanFactory;

	private final Map<LockMode, String> unnamed;

	private final String namespace;

	private final List<TraceSource> sources;

	private final Reporter reporter;

	private final AtomicReference<@Nullable TraceSearch> latest = new AtomicReference<>();

	private volatile boolean awaited;

	private volatile @Nullable Report moved;

	/**
	 * Create the check.
	 * @param unnamed the modes whose backend is not named, each with its property
	 */
	public BackendMoveCheck(ListableBeanFactory beanFactory, Map<LockMode, String> unnamed, String namespace,
			List<TraceSource> sources, Reporter reporter) {
		this.beanFactory = beanFactory;
		this.unnamed = unnamed;
		this.namespace = namespace;
		this.sources = sources;
		this.reporter = reporter;
	}

	@Override
	public void check(Mistakes mistakes) {
		TraceSearch search = search();
		if (this.reporter.isFailing() && search.awaitConnections(CONNECTION_WAIT)) {
			search.awaitResponses();
		}
		refuseIfMoved();
	}

	@Override
	public void acquiring(LockRequest request) {
		admit();
	}

	@Override
	public void holding(String key, String name) {
		admit();
	}

	/** A store that stays silent delays only the first callers. */
	private void admit() {
		if (!this.awaited) {
			if (this.reporter.isFailing()) {
				search().awaitEnd();
			}
			this.awaited = true;
		}
		refuseIfMoved();
	}

	private void refuseIfMoved() {
		Report report = this.moved;
		if (report != null && this.reporter.isFailing()) {
			this.reporter.report(report);
		}
	}

	/** A pool that is closed while the search starts it would keep its connections. */
	@Override
	public void destroy() {
		Timeouts.await(running(), CONNECTION_WAIT);
	}

	/** Return the end of the search, if one has begun. */
	public CompletableFuture<?> running() {
		TraceSearch search = this.latest.get();
		return (search != null) ? search.end() : CompletableFuture.completedFuture(true);
	}

	/** Return the search, and begin it again if a store could not be asked. */
	private TraceSearch search() {
		TraceSearch known = this.latest.get();
		if (known != null && !known.hasFailed()) {
			return known;
		}
		TraceSearch search = prepare();
		if (this.latest.compareAndSet(known, search)) {
			search.start();
		}
		return Objects.requireNonNull(this.latest.get());
	}

	private TraceSearch prepare() {
		Map<LockMode, String> chosen = new EnumMap<>(LockMode.class);
		Set<String> used = new HashSet<>();
		List<List<Search>> stores = new ArrayList<>();
		boolean complete = attempt(() -> findBackends(chosen, used));
		if (!chosen.isEmpty()) {
			for (TraceSource source : this.sources) {
				complete &= attempt(() -> stores.add(source.searches(this.namespace, chosen, used)));
			}
		}
		return new TraceSearch(stores, complete, (trace) -> found(describe(trace, chosen)));
	}

	private static boolean attempt(Runnable lookup) {
		try {
			lookup.run();
			return true;
		}
		catch (BeansException ex) {
			logger.debug("The check for a changed lock backend lacks a bean that cannot be created now", ex);
			return false;
		}
	}

	private void findBackends(Map<LockMode, String> chosen, Set<String> used) {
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

	/** All findings have the same remedy, so the first one stands. */
	private synchronized void found(Report report) {
		if (this.moved == null) {
			this.moved = report;
			if (!this.reporter.isFailing()) {
				this.reporter.report(report);
			}
		}
	}

	private boolean isAutoConfigured(LockBackend backend) {
		return Arrays.stream(this.beanFactory.getBeanNamesForType(LockBackend.class, false, false))
			.anyMatch((name) -> name.startsWith("distributedLock") && this.beanFactory.getBean(name).equals(backend));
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
