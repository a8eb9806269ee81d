package org.lockspring.actuate.internal;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import org.lockspring.LockRun.Outcome;
import org.lockspring.once.internal.OnceJob;
import org.lockspring.once.internal.RunListener;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;

/**
 * The counter {@code lock.runs}, and the gauge {@code lock.run.overdue}. Unlike an
 * observation, the counter exists before the first event, which an alert on its increase
 * would otherwise overlook.
 */
public final class RunMeters implements RunListener, AopInfrastructureBean {

	private final ObjectProvider<MeterRegistry> registry;

	/** The tag {@code name}, by the name of the job. */
	private final Map<String, String> tags = new ConcurrentHashMap<>();

	private final Map<Series, Counter> counters = new ConcurrentHashMap<>();

	public RunMeters(ObjectProvider<MeterRegistry> registry) {
		this.registry = registry;
	}

	@Override
	public void declared(OnceJob job, String name) {
		this.tags.putIfAbsent(job.name(), name);
		ended(job, Outcome.COMMITTED, 0);
		ended(job, Outcome.FAILED, 0);
	}

	@Override
	public boolean measures(OnceJob job, Supplier<Duration> overdue) {
		MeterRegistry meters = this.registry.getIfUnique();
		if (meters != null) {
			TimeGauge.builder("lock.run.overdue", () -> overdue.get().toMillis(), TimeUnit.MILLISECONDS)
				.description("Time since the unfinished run of a run-once job became due")
				.tag("name", this.tags.getOrDefault(job.name(), job.name()))
				.register(meters);
		}
		return meters != null;
	}

	@Override
	public void ended(OnceJob job, Outcome outcome, int runs) {
		Series series = new Series(this.tags.getOrDefault(job.name(), job.name()), outcome);
		if (!this.counters.containsKey(series)) {
			this.registry.ifUnique((meters) -> this.counters.put(series, series.register(meters)));
		}
		Counter counter = this.counters.get(series);
		if (counter != null) {
			counter.increment(runs);
		}
	}

	private record Series(String name, Outcome outcome) {

		Counter register(MeterRegistry registry) {
			return Counter.builder("lock.runs")
				.description("Runs of run-once jobs")
				.tags("name", this.name, "outcome", this.outcome.name().toLowerCase(Locale.ROOT))
				.register(registry);
		}

	}

}
