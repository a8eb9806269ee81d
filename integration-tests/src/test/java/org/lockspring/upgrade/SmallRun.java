package org.lockspring.upgrade;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;
import org.lockspring.testing.PausingCache;
import org.lockspring.upgrade.SmallProgram.Call;
import org.lockspring.upgrade.SmallProgram.Data;
import org.lockspring.upgrade.SmallProgram.Holder;
import org.lockspring.upgrade.SmallProgram.Kind;
import org.lockspring.upgrade.SmallProgram.Option;
import org.lockspring.upgrade.SmallProgram.Outcome;
import reactor.core.publisher.Mono;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Runs a {@link SmallProgram} on the library of this JVM, and notes what the application
 * can see after its start, after each call, and after a restart.
 */
final class SmallRun {

	private static final int PERMITS = 50;

	private final List<Map<String, String>> steps = new ArrayList<>();

	private final PausingCache cache = new PausingCache();

	private final SmallProgram program;

	private final SmallApplication application;

	private final Class<?> job;

	private ApplicationContext context;

	private SmallRun(SmallProgram program, SmallApplication application, Class<?> job) {
		this.program = program;
		this.application = application;
		this.job = job;
	}

	/** The arguments are the file of programs, the file of results and a Redis port. */
	public static void main(String[] arguments) throws Exception {
		LoggingSystem.get(SmallRun.class.getClassLoader()).setLogLevel(null, LogLevel.OFF);
		List<List<Map<String, String>>> results = new ArrayList<>();
		for (String line : Files.readAllLines(Path.of(arguments[0]))) {
			SmallProgram program = SmallProgram.parse(line);
			try (SmallApplication application = new SmallApplication(program)) {
				Class<?> job = Class.forName(SmallRun.class.getPackageName() + ".Job" + results.size());
				results.add(new SmallRun(program, application, job).run(arguments[2]));
			}
			System.out.println("PROGRAM " + results.size() + " RAN");
		}
		JsonMapper.shared().writeValue(Path.of(arguments[1]), results);
		System.out.println("ALL RAN");
	}

	private List<Map<String, String>> run(String redisPort) {
		start(redisPort, this.program.holder() == Holder.CLOSED_AFTER_FAILED_START, this.program.calls());
		if (this.program.holder() != Holder.NO_LEASE) {
			start(redisPort, false, List.of());
		}
		return this.steps;
	}

	private void start(String redisPort, boolean failing, List<Call> calls) {
		this.application.runner(this.job, this.cache, redisPort, failing).run((started) -> {
			Throwable failure = started.getStartupFailure();
			this.steps.add(Map.of("start", (failure == null) ? "started"
					: NestedExceptionUtils.getMostSpecificCause(failure).getClass().getSimpleName()));
			this.context = started;
			calls.forEach((call) -> this.steps.add((failure == null) ? observe(call) : Map.of()));
		});
	}

	private Map<String, String> observe(Call call) {
		Script script = this.application.script;
		script.counts.clear();
		script.depth.set(0);
		resetRealAspects();
		script.outcome = call.outcome();
		Supplier<String> deposit = () -> request(call.outcome());
		Map<String, String> seen = new TreeMap<>();
		if (call.outcome() == Outcome.OVERTAKEN && !call.busy()) {
			seen.put("result", overtake(deposit));
			seen.put("method", script.counts.getOrDefault("method", 0).toString());
		}
		else {
			seen.put("result", call.busy() ? whileBusy(deposit) : deposit.get());
			script.counts.forEach((event, count) -> seen.put(event, count.toString()));
			observeRealAspects(seen);
		}
		seen.put("leaked state", script.depth.toString());
		seen.put("tenant", String.valueOf(script.tenant.get()));
		seen.put("cache", new TreeMap<>(this.cache.getNativeCache()).values().toString());
		this.application.databases.forEach((name, database) -> seen.put("row " + name,
				database.queryForObject("SELECT balance || secret FROM account", String.class)));
		return seen;
	}

	/** Each call meets a half-open breaker that has permits for all its attempts. */
	private void resetRealAspects() {
		this.context.getBeanProvider(MeterRegistry.class).ifAvailable(MeterRegistry::clear);
		if (this.program.has(Option.CIRCUIT_BREAKER)) {
			this.context.getBean(CircuitBreakerRegistry.class).remove("account");
			breaker().transitionToOpenState();
			breaker().transitionToHalfOpenState();
		}
	}

	private CircuitBreaker breaker() {
		return this.context.getBean(CircuitBreakerRegistry.class)
			.circuitBreaker("account",
					CircuitBreakerConfig.custom().permittedNumberOfCallsInHalfOpenState(PERMITS).build());
	}

	private void observeRealAspects(Map<String, String> seen) {
		Map<String, Long> counts = new TreeMap<>();
		if (this.program.has(Option.TIMED)) {
			for (Timer timer : this.context.getBean(MeterRegistry.class).find("deposit").timers()) {
				String exception = timer.getId().getTag("exception");
				counts.put(
						"none".equals(exception) ? "success timer"
								: (exception.endsWith("Exception") ? "failure timer " : "leaked ") + exception,
						timer.count());
			}
		}
		if (this.program.has(Option.CIRCUIT_BREAKER)) {
			CircuitBreaker.Metrics calls = breaker().getMetrics();
			counts.put("success breaker", (long) calls.getNumberOfSuccessfulCalls());
			counts.put("failure breaker", (long) calls.getNumberOfFailedCalls());
			long left = IntStream.range(0, PERMITS).filter((permit) -> breaker().tryAcquirePermission()).count();
			counts.put("leaked permits", PERMITS - left - calls.getNumberOfBufferedCalls());
		}
		counts.values().removeIf((count) -> count == 0);
		counts.forEach((fact, count) -> seen.put(fact, count.toString()));
	}

	/** A rival that finds the lock busy returns after the call. */
	private String overtake(Supplier<String> deposit) {
		Script script = this.application.script;
		List<Boolean> ran = new ArrayList<>();
		this.cache.beforeNextPut(() -> {
			int before = script.counts.getOrDefault("method", 0);
			elsewhere(() -> call(10)).join();
			ran.add(script.counts.getOrDefault("method", 0) > before);
		});
		String result = deposit.get();
		this.cache.beforeNextPut(null);
		if (!ran.contains(true)) {
			call(10);
		}
		return result;
	}

	private String whileBusy(Supplier<String> deposit) {
		CompletableFuture<String> held = new CompletableFuture<>();
		CompletableFuture<String> end = new CompletableFuture<>();
		CompletableFuture<String> rival = elsewhere(() -> {
			if (this.program.has(Kind.TENANT) && this.program.isLockedByTransaction()) {
				this.application.script.tenant.set("north");
			}
			try {
				return locks().execute(LockRequest.of("account").withMode(this.application.mode()), (lease) -> {
					held.complete("held");
					return end.join();
				});
			}
			catch (LockNotAcquiredException ex) {
				return "kept for its minHold";
			}
		});
		CompletableFuture.anyOf(held, rival).join();
		String result = deposit.get();
		end.complete("ended");
		rival.join();
		return result;
	}

	private static CompletableFuture<String> elsewhere(Supplier<String> work) {
		return CompletableFuture.supplyAsync(work, new SimpleAsyncTaskExecutor());
	}

	/** With JPA, the request has a persistence context that has read the account. */
	private String request(Outcome outcome) {
		int amount = (outcome == Outcome.INVALID) ? -1 : 1;
		if (this.program.data() == Data.SQL) {
			return call(amount);
		}
		EntityManagerFactory factory = this.context.getBean(EntityManagerFactory.class);
		try (EntityManager entities = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
			entities.find(Deposits.Account.class, 1);
			if (outcome == Outcome.STALE) {
				this.application.databases.get("south").update("UPDATE account SET balance = balance + 10");
			}
			return call(amount);
		}
		finally {
			TransactionSynchronizationManager.unbindResource(factory);
		}
	}

	/** Return the result of a call, or the type of its exception. */
	private String call(int amount) {
		try {
			return String.valueOf(switch (this.program.entry()) {
				case METHOD -> invoke(amount);
				case IN_TRANSACTION ->
					this.context.getBean(TransactionTemplate.class).execute((transaction) -> invoke(amount));
				case TEMPLATE -> executeLocked(amount);
				case FUTURE -> ((CompletableFuture<?>) invoke(amount)).join();
				case MONO -> ((Mono<?>) invoke(amount)).block();
			});
		}
		catch (RuntimeException | Error ex) {
			return ((ex instanceof CompletionException) ? ex.getCause() : ex).getClass().getSimpleName();
		}
	}

	private Object executeLocked(int amount) {
		LockRequest request = LockRequest.of("account")
			.withMode(this.application.mode())
			.withMinHold(Duration.ofMinutes(this.program.has(Option.MIN_HOLD) ? 5 : 0));
		return this.program.has(Option.SKIP) ? locks().tryExecute(request, (lease) -> invoke(amount)).orElse(null)
				: locks().execute(request, (lease) -> invoke(amount));
	}

	private Object invoke(int amount) {
		return ReflectionUtils.invokeMethod(ClassUtils.getMethod(this.job, "deposit", int.class),
				this.context.getBean("job"), amount);
	}

	private LockTemplate locks() {
		return this.context.getBean(LockTemplate.class);
	}

}
