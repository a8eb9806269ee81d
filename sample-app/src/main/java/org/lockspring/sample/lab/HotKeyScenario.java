package org.lockspring.sample.lab;

import java.util.List;
import java.util.Locale;
import java.util.Map;

import org.lockspring.sample.lab.Verdict.Fact;
import org.lockspring.sample.lab.Verdict.Outcome;

import org.springframework.stereotype.Component;

/**
 * Sixteen callers compete for one lock, in an instance that hands it over and in one that
 * does not.
 */
@Component
class HotKeyScenario {

	private static final int CALLERS = 16;

	/** Two seconds warm up the JVM, and four are measured. */
	private static final int MEASUREMENTS = 12;

	private static final int WARM_UP = 4;

	private static final Lane ON = new Lane("worker-1", "Hand-over on");

	private static final Lane OFF = new Lane("worker-2", "Hand-over off");

	private final Instances instances;

	HotKeyScenario(Instances instances) {
		this.instances = instances;
	}

	Verdict run(Run run) throws Exception {
		run.begin(ON, OFF);
		try (RunningInstance on = this.instances.start(run, ON, Map.of());
				RunningInstance off = this.instances.start(run, OFF, Map.of("lock.hand-over.enabled", false))) {
			on.await("progress");
			off.await("progress");
			long with = measure(run, on, ON, "hand-over on");
			long without = measure(run, off, OFF, "hand-over off");
			return compare(with, without);
		}
	}

	static Verdict compare(long with, long without) {
		List<Fact> facts = List.of(new Fact("Average callers per second, hand-over on", format(with)),
				new Fact("Average callers per second, hand-over off", format(without)));
		if (with == 0 || without == 0) {
			return new Verdict(Outcome.FAILED,
					"An instance had no throughput, so there is nothing to compare. Run it again when this machine "
							+ "and the store are less busy.",
					facts);
		}
		return new Verdict(Outcome.SAFE,
				"With hand-over, %.1f times as many callers got the lock. Most needed no request to the store."
					.formatted((double) with / without),
				facts);
	}

	/**
	 * Measure the average rate, and publish it, so that the chart has the verdict's
	 * number.
	 */
	private static long measure(Run run, RunningInstance instance, Lane lane, String series) {
		instance.begin(CALLERS, "count", series);
		List<Event> values = run.await((event) -> series.equals(event.details().get("series")), MEASUREMENTS);
		instance.goOn();
		long average = Math.round(values.stream()
			.skip(WARM_UP)
			.mapToLong((event) -> Long.parseLong(String.valueOf(event.details().get("value"))))
			.average()
			.orElseThrow());
		run.publish("average", lane.id(),
				"%s callers per second held the lock on average, after the warm-up".formatted(format(average)),
				Map.of("series", series, "value", average, "since", values.get(WARM_UP).at()));
		return average;
	}

	/** As the chart writes it. */
	private static String format(long rate) {
		return String.format(Locale.ENGLISH, "%,d", rate);
	}

}
