package org.lockspring.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

import org.jspecify.annotations.Nullable;
import org.lockspring.faults.history.History;
import org.lockspring.faults.history.Operation;
import org.lockspring.faults.matrix.Backend;
import org.lockspring.faults.matrix.Cell;
import org.lockspring.faults.matrix.Matrix;
import org.lockspring.faults.matrix.Result;
import org.lockspring.faults.nemesis.Schedule;
import org.lockspring.faults.report.Tables;
import org.lockspring.faults.report.Timeline;
import org.lockspring.faults.resource.Database;
import org.lockspring.faults.resource.Resources;
import org.lockspring.faults.store.Store;
import org.lockspring.faults.store.Stores;
import org.lockspring.faults.worker.Workers;
import org.lockspring.faults.workload.Timing;
import org.lockspring.redis.RedlockWithoutSecondRound;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Runs as much of the matrix as the budget allows, and ends with one line that sums it
 * up. Exits with 1 if a promise was broken, a control was not caught, or nothing was
 * checked.
 */
final class Campaign {

	private final Settings settings;

	private final Plan plan;

	private final Budget budget;

	private final Progress progress;

	/** How Redlock breaks without its second round. */
	private volatile @Nullable String model;

	private Campaign(Settings settings) {
		this.settings = settings;
		this.plan = Plan.of(settings);
		this.budget = new Budget(settings.duration(), System::nanoTime);
		this.progress = new Progress(this.plan.cells());
	}

	public static void main(String[] args) throws Exception {
		// The clients of the campaign itself tell every connection that a fault cuts
		LoggingSystem.get(Campaign.class.getClassLoader()).setLogLevel(LoggingSystem.ROOT_LOGGER_NAME, LogLevel.OFF);
		Settings settings = Settings.read();
		Campaign campaign = new Campaign(settings);
		FileSystemUtils.deleteRecursively(settings.directory());
		Files.createDirectories(settings.directory());
		boolean complete = false;
		try {
			campaign.budget.enforce(campaign::run);
			complete = true;
		}
		catch (ExecutionException | TimeoutException ex) {
			ex.printStackTrace(System.out);
		}
		Summary summary = new Summary(campaign.progress, campaign.model != null, complete);
		String tables = new Tables(campaign.progress.results(), campaign.model) + "\n" + summary.gaps();
		Files.writeString(settings.directory().resolve("tables.md"), tables);
		System.out.println(tables);
		System.out.println(summary.line(campaign.budget, settings.seed()));
		System.out.flush();
		// No shutdown hooks, which may have something to say: what was started ends with
		// this JVM
		Runtime.getRuntime().halt(summary.isPassed() ? 0 : 1);
	}

	private void run() {
		System.out.println("Again with: " + this.settings.command());
		System.out.printf("%d of %d runs planned%s, each with faults for %.1f s%n", this.plan.cells().size(),
				Matrix.cells().size(), this.plan.isSelection() ? " (a selection: there is no time for all)" : "",
				this.plan.length().toMillis() / 1000.0);
		writeSchedules();
		this.model = RedlockWithoutSecondRound.search();
		new Scheduler(this.plan, this.budget, this.progress, this::use).run();
	}

	private static Database database(Backend backend) {
		return switch (backend) {
			case TRANSACTION_MARIADB, TAKEOVER_MARIADB -> Database.MARIADB;
			case REDIS_MYSQL, TRANSACTION_MYSQL, TAKEOVER_MYSQL -> Database.MYSQL;
			case TRANSACTION_H2 -> Database.H2;
			default -> Database.POSTGRESQL;
		};
	}

	private void use(Backend backend, ThrowingConsumer<Testbed.Runner> runs) throws IOException {
		System.out.println("Starting " + backend.label() + " after " + this.budget);
		Path directory = Files.createDirectories(this.settings.directory().resolve(backend.label())).toAbsolutePath();
		try (Resources resources = new Resources(database(backend));
				Store store = Stores.start(backend, resources);
				Workers workers = Workers.start(directory, (worker) -> properties(backend, store, resources, worker))) {
			runs.accept((cell, attempt) -> run(cell, attempt, resources, store, workers));
		}
	}

	private Result run(Cell cell, int attempt, Resources resources, Store store, Workers workers) throws Exception {
		Cell again = (attempt > 1) ? cell.again(attempt) : cell;
		Schedule schedule = this.plan.schedule(again, attempt, this.settings.seed());
		History history = new CellRun(again, schedule, resources, store, workers).run();
		draw(again, history);
		Result result = Result.of(cell, history);
		System.out.println(Progress.isFinal(result, attempt) ? result.toString()
				: "%-32s undecided after attempt %d".formatted(cell.name(), attempt));
		return result;
	}

	/** A key of which a holder was refused, if there is one. */
	private void draw(Cell cell, History history) throws IOException {
		List<String> keys = history.holdings().keySet().stream().sorted().toList();
		String key = history.operations()
			.stream()
			.filter(Operation::isRefused)
			.map((operation) -> operation.keys().get(0))
			.findFirst()
			.orElse(keys.isEmpty() ? "" : keys.get(keys.size() / 2));
		Path file = this.settings.directory().resolve("timelines").resolve(cell.name().replace('/', '.') + ".svg");
		Files.createDirectories(file.getParent());
		Files.writeString(file, new Timeline(history, key).draw());
	}

	private static Map<String, String> properties(Backend backend, Store store, Resources resources, int worker) {
		Map<String, String> properties = new HashMap<>(resources.properties());
		properties.putAll(Map.of("spring.application.name", "faults", "lock.efficiency.backend", backend.label(),
				"lock.correctness.backend", backend.label(), "lock.ttl", Timing.TTL.toMillis() + "ms", "lock.wait-time",
				Timing.WAIT.toMillis() + "ms"));
		properties.putAll(store.properties(worker));
		if (backend.isForTakeovers() || backend == Backend.TRANSACTION_H2) {
			properties.put("spring.datasource.url", resources.linkUrl(worker));
		}
		if (backend == Backend.TAKEOVER_OFF) {
			properties.put("lock.fencing.jdbc.terminate-stale-transactions", "false");
		}
		if (backend.isForTakeovers()) {
			properties.put("lock.fencing.claim-timeout", Timing.CLAIM_TIMEOUT.toMillis() + "ms");
			// Enough for a worker that holds every key: the bound allows no wait for the
			// pool
			properties.put("spring.datasource.hikari.maximum-pool-size", "25");
		}
		return properties;
	}

	private void writeSchedules() {
		try {
			StringBuilder text = new StringBuilder(this.settings.command()).append('\n');
			for (Cell cell : this.plan.cells()) {
				Schedule schedule = this.plan.schedule(cell, 1, this.settings.seed());
				text.append('\n').append(cell.name()).append('\n');
				schedule.faults().forEach((fault) -> text.append("  ").append(fault).append('\n'));
			}
			Files.writeString(this.settings.directory().resolve("schedule.txt"), text);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
