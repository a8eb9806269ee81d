package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredNames;

/**
 * Remembers when an instance with a job has started for the first time. The start of this
 * process would not do: after an outage over the first tick, the job would wait for the
 * second one. The rows have names of their own kind, which no list of runs contains.
 */
final class FirstStarts {

	private final RunStore store;

	private final StoredNames names;

	private final String instance;

	private final Stopwatch uptime;

	private final Map<String, LockRun> known = new ConcurrentHashMap<>();

	FirstStarts(RunStore store, String namespace, String instance, Stopwatch uptime) {
		this.store = store;
		this.names = StoredNames.ofJobs(namespace);
		this.instance = instance;
		this.uptime = uptime;
	}

	/** Remember the start of this process, unless there was an earlier one. */
	void record(OnceJob job) {
		if (job.fromNextTick() && !this.known.containsKey(job.name())) {
			LockRun own = own(job);
			this.known.put(job.name(), Objects.requireNonNullElse(this.store.add(own), own));
		}
	}

	/**
	 * Return the first start of a job. Only reads, as the caller may have a transaction.
	 */
	LockRun of(OnceJob job) {
		LockRun first = this.known.get(job.name());
		return (first != null) ? first
				: this.store.latest(this.names.of(job.name()), 1).stream().findFirst().orElseGet(() -> own(job));
	}

	/** Return the start of this process on the database's clock. */
	Instant ofProcess() {
		return this.store.now().minus(this.uptime.elapsed());
	}

	private LockRun own(OnceJob job) {
		return new LockRun(this.names.of(job.name()), RunPeriods.FOREVER, null, Outcome.STARTED, this.instance,
				ofProcess(), Duration.ZERO);
	}

}
