package org.lockspring.benchmarks;

import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import jdk.jfr.Configuration;
import jdk.jfr.Recording;

/**
 * Runs the applications of all contestants in one JVM. They take short turns, so that a
 * machine whose speed varies affects the samples of one round alike.
 */
final class WholeJobProgram {

	private static final String CONDITIONS = "conditions of this run";

	private static final Duration DELAY = Duration.ofMillis(1);

	private static final Duration WARM_UP_TURN = Duration.ofMillis(100);

	private static final int COUNTED_JOBS = 50;

	private final JobStack stack;

	private final JobSettings settings;

	private final List<JobRunner> direct = new ArrayList<>();

	private final List<JobRunner> delayed = new ArrayList<>();

	private WholeJobProgram(JobStack stack, JobSettings settings) {
		this.stack = stack;
		this.settings = settings;
	}

	/** Return the arguments for {@link #main}, with the settings of this JVM. */
	static Object[] arguments(Class<? extends JobStack> stack, int redisPort, int databasePort) {
		List<Object> arguments = new ArrayList<>(List.of(stack.getName(), redisPort, databasePort));
		arguments.addAll(JobSettings.arguments());
		return arguments.toArray();
	}

	/**
	 * Tells one line for each sample, and an empty one at the end.
	 * @param args the {@link JobStack}, the ports of Redis and the database, and the
	 * {@link JobSettings}
	 */
	public static void main(String[] args) {
		Jvm.tellSamples(() -> {
			JobStack stack = Class.forName(args[0]).asSubclass(JobStack.class).getDeclaredConstructor().newInstance();
			new WholeJobProgram(stack, JobSettings.of(List.of(args).subList(3, args.length)))
				.run(Integer.parseInt(args[1]), Integer.parseInt(args[2]));
		});
	}

	private void run(int redisPort, int databasePort) throws Exception {
		try (DelayProxy redis = new DelayProxy(redisPort, DELAY);
				DelayProxy database = new DelayProxy(databasePort, DELAY)) {
			boolean smoke = this.settings.rounds() == 0;
			for (JobContestant contestant : this.settings.among(this.stack.contestants())) {
				JobRunner runner = new JobRunner(this.stack, contestant, redis.port(), database.port());
				this.delayed.add(runner);
				countRoundTrips(runner, database);
				if (!smoke && !this.settings.scenarios().stream().allMatch(JobScenario::isDelayed)) {
					this.direct.add(new JobRunner(this.stack, contestant, redisPort, databasePort));
				}
			}
			if (smoke) {
				tryScenarios();
			}
			else {
				warmUpAndMeasure();
				Jvm.tell(CONDITIONS, "mean delay", "ms", database.meanDelay());
			}
			for (List<JobRunner> runners : List.of(this.direct, this.delayed)) {
				runners.forEach(JobRunner::verify);
				runners.forEach(JobRunner::close);
			}
		}
	}

	/** The minimum counts: the first job does more, and pools fill in the background. */
	private void countRoundTrips(JobRunner runner, DelayProxy database) {
		long fewest = Long.MAX_VALUE;
		for (int i = 0; i < COUNTED_JOBS; i++) {
			long before = database.roundTrips();
			runner.runOne();
			fewest = Math.min(fewest, database.roundTrips() - before);
		}
		Jvm.tell(runner.contestant().title(), this.stack.roundTrips(), "per job", (double) fewest);
	}

	/** Only see that the contestants work, and lose no update. */
	private void tryScenarios() throws Exception {
		for (JobRunner runner : this.delayed) {
			runner.measure(JobScenario.DELAYED_SHARED, WARM_UP_TURN);
			if (runner.contestant().hasWaiters()) {
				runner.measureBesideWaiters(WARM_UP_TURN);
			}
		}
	}

	/**
	 * Before the compilers are done, more code is at a disadvantage. Single threads leave
	 * them a processor.
	 */
	private void warmUp() throws Exception {
		long end = System.nanoTime() + this.settings.warmUp().toNanos();
		List<JobScenario> turns = List.of(JobScenario.DIRECT_SEPARATE, JobScenario.DIRECT_SINGLE,
				JobScenario.DIRECT_SHARED, JobScenario.DIRECT_SINGLE);
		for (int i = 0; System.nanoTime() - end < 0; i++) {
			for (JobRunner runner : this.direct.isEmpty() ? this.delayed : this.direct) {
				runner.measure(turns.get(i % turns.size()), WARM_UP_TURN);
			}
		}
	}

	private void warmUpAndMeasure() throws Exception {
		if (this.settings.recording().isEmpty()) {
			warmUp();
			runRounds();
			return;
		}
		Configuration profile = Configuration.getConfiguration("profile");
		// The first recording instruments classes, which discards compiled code
		try (Recording first = new Recording(profile); Recording rounds = new Recording(profile)) {
			first.start();
			warmUp();
			rounds.enable("jdk.ExecutionSample").withPeriod(Duration.ofMillis(2));
			rounds.start();
			runRounds();
			rounds.dump(Path.of(this.settings.recording()));
		}
	}

	private void runRounds() throws Exception {
		CompilationMXBean compilers = ManagementFactory.getCompilationMXBean();
		for (int round = 0; round < this.settings.rounds(); round++) {
			long compiled = compilers.getTotalCompilationTime();
			long start = System.nanoTime();
			for (JobScenario scenario : this.settings.scenarios()) {
				for (JobRunner runner : scenario.isDelayed() ? this.delayed : this.direct) {
					measure(runner, scenario);
				}
			}
			// More than a few percent means that the warm-up was too short
			Jvm.tell(CONDITIONS, "compilers busy", "% of the time",
					(compilers.getTotalCompilationTime() - compiled) * 1e8 / (System.nanoTime() - start));
			// Nobody always follows the same rival
			Collections.reverse(this.direct);
			Collections.reverse(this.delayed);
		}
	}

	private void measure(JobRunner runner, JobScenario scenario) throws Exception {
		String title = runner.contestant().title();
		if (scenario != JobScenario.WAITERS) {
			Jvm.tell(title, scenario.title(), "1/s", runner.measure(scenario, this.settings.time()));
		}
		else if (runner.contestant().hasWaiters()) {
			Jvm.tell(title, scenario.title(), "x without them", runner.measureBesideWaiters(this.settings.time()));
		}
	}

}
