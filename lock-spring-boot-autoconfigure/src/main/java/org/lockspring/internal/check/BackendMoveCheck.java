package org.lockspring.internal.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.StoredNames;
import org.lockspring.core.LockBackends;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.jdbc.LockTraces;
import org.lockspring.sql.LockTables;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Reports locks that have moved to another store because the class path has changed. No
 * property names their backend, and the database has traces of a different one.
 *
 * @param unnamed the modes whose backend is not named, each with its property
 * @param backendNames the names that such a property can have
 * @param timeout how long the start waits for the response
 * @param lockDatabase where the backend 'jdbc' would have its table
 * @param running the search that continues in the background, if there is one
 */
public record BackendMoveCheck(ListableBeanFactory beanFactory, Map<LockMode, String> unnamed,
		List<String> backendNames, String namespace, LockTables tables, Duration timeout,
		Supplier<DataSource> guardedDatabase, Supplier<Optional<DataSource>> lockDatabase, Reporter reporter,
		AtomicReference<CompletableFuture<?>> running)
		implements
			SmartInitializingSingleton,
			DisposableBean,
			AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(BackendMoveCheck.class);

	/** All that a database that is down can add to the startup time. */
	private static final Duration CONNECTION_WAIT = Duration.ofSeconds(1);

	@Override
	public void afterSingletonsInstantiated() {
		List<Search> searches = List.of();
		try {
			if (this.beanFactory.containsBean("distributedLockBackends")) {
				searches = searches();
			}
		}
		catch (BeansException ex) {
			logger.debug("A lazy DataSource cannot be created, and the locks may not need it", ex);
		}
		if (!searches.isEmpty()) {
			run(searches);
		}
	}

	/** A pool that is closed while the search starts it would keep its connections. */
	@Override
	public void destroy() {
		CompletableFuture<?> search = this.running.get();
		if (search != null) {
			await(search, CONNECTION_WAIT);
		}
	}

	private List<Search> searches() {
		LockBackends backends = this.beanFactory.getBean(LockBackends.class);
		String efficiency = implicit(backends.efficiency(), LockMode.EFFICIENCY);
		String correctness = implicit(backends.correctness(), LockMode.CORRECTNESS);
		List<Search> searches = new ArrayList<>();
		StoredNames names = new StoredNames(this.namespace);
		// While one mode uses the table, its rows say nothing about the other mode
		if ((efficiency != null || correctness != null) && !isJdbc(backends.efficiency())
				&& !isJdbc(backends.correctness())) {
			DataSource database = this.lockDatabase.get().orElse(null);
			if (database != null) {
				searches.add(new Search(database, (traces) -> traces.hasEntries(names.prefix())
						? Optional.of(move("jdbc", "lock_entry", efficiency, correctness)) : Optional.empty()));
			}
		}
		if (correctness != null && this.beanFactory.containsBean("distributedLockJdbcFencingGuard")) {
			searches.add(new Search(this.guardedDatabase.get(), (traces) -> formerCorrectness(traces, correctness)));
		}
		return searches;
	}

	/** Return the name of a backend that neither a property nor a bean has chosen. */
	private @Nullable String implicit(@Nullable LockBackend backend, LockMode mode) {
		boolean autoConfigured = Arrays.stream(this.beanFactory.getBeanNamesForType(LockBackend.class, false, false))
			.anyMatch((name) -> name.startsWith("distributedLock") && this.beanFactory.getBean(name).equals(backend));
		return (backend != null && this.unnamed.containsKey(mode) && autoConfigured) ? backend.name() : null;
	}

	private static boolean isJdbc(@Nullable LockBackend backend) {
		return backend != null && backend.name().equals("jdbc");
	}

	private Optional<Move> formerCorrectness(LockTraces traces, String correctness) {
		if (traces.hasEntries(StoredNames.inTransactions(this.namespace).prefix())) {
			return Optional.of(move("transaction", "lock_entry", null, correctness));
		}
		Set<String> origins = traces.tokenOrigins(new StoredNames(this.namespace).prefix());
		// A guard of the application can give its tokens any origin
		return this.backendNames.stream()
			.filter((former) -> !former.equals(correctness) && origins.contains(former))
			.findFirst()
			.map((former) -> move(former, "lock_fence", null, correctness));
	}

	private Move move(String former, String table, @Nullable String efficiency, @Nullable String correctness) {
		Map<String, String> current = new LinkedHashMap<>();
		if (efficiency != null) {
			current.put(this.unnamed.get(LockMode.EFFICIENCY), efficiency);
		}
		if (correctness != null) {
			current.put(this.unnamed.get(LockMode.CORRECTNESS), correctness);
		}
		return new Move(former, this.tables.rename(table), current);
	}

	/** Search on another thread, because a driver may wait for minutes to connect. */
	private void run(List<Search> searches) {
		CompletableFuture<Boolean> connected = new CompletableFuture<>();
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor("lock-backend-check-");
		executor.setDaemon(true);
		CompletableFuture<Optional<Move>> found = CompletableFuture
			.supplyAsync(() -> find(searches, () -> connected.complete(true)), executor)
			.exceptionally((ex) -> {
				logger.debug("The database does not tell where the locks have been", ex);
				return Optional.empty();
			});
		// The start does not wait for a warning
		if (this.reporter.isFailing() && await(CompletableFuture.anyOf(connected, found), CONNECTION_WAIT)
				&& await(found, this.timeout)) {
			found.join().map(this::describe).ifPresent(this.reporter::report);
		}
		else {
			this.running.set(found
				.thenAccept((move) -> move.map(this::describe).ifPresent((late) -> this.reporter.report(late, false))));
		}
	}

	private static boolean await(CompletableFuture<?> future, Duration timeout) {
		return future.thenApply((result) -> true)
			.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
			.join();
	}

	private Optional<Move> find(List<Search> searches, Runnable connected) {
		return searches.stream()
			.flatMap((search) -> LockTraces.read(search.database(), this.tables, this.timeout, (traces) -> {
				connected.run();
				return search.question().apply(traces);
			}).stream())
			.findFirst();
	}

	private Report describe(Move move) {
		return new Report(Risk.BACKEND_MOVED, true, String.join(" and ", move.current().keySet()),
				("no backend is named, so the locks are now in '%s', but %s shows that the namespace %s had them in '%s'. "
						+ "Instances that still use it are not excluded, and CORRECTNESS keys with tokens from there "
						+ "fail at the call")
					.formatted(move.current().values().iterator().next(), move.table(),
							LockRequest.describe(this.namespace), move.former()),
				("To keep the locks where they were, set %s, with its client on the class path. To move them, stop the old "
						+ "instances, run \"DELETE FROM %s WHERE namespace = '%s'\" if you use CORRECTNESS, and set %s")
					.formatted(move.assignments((backend) -> move.former()), this.tables.rename("lock_fence"),
							move.former(), move.assignments(UnaryOperator.identity())));
	}

	private record Search(DataSource database, Function<LockTraces, Optional<Move>> question) {

	}

	/**
	 * Evidence of a move.
	 *
	 * @param current the backend that applies for each unset property
	 */
	private record Move(String former, String table, Map<String, String> current) {

		String assignments(UnaryOperator<String> backend) {
			return this.current.entrySet()
				.stream()
				.map((each) -> each.getKey() + "=" + backend.apply(each.getValue()))
				.collect(Collectors.joining(" and "));
		}

	}

}
