package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.once.RunPeriod;

/**
 * Remembers when an instance with a job has started for the first time. The start of this
 * process would not do: after an outage over the first tick, the job would wait for the
 * second one. The rows have names of their own kind, which no list of runs contains.
 */
final class FirstStarts {

	private static final Log logger = LogFactory.getLog(FirstStarts.class);

	private final RunStore store;

	private final StoredNames names;

	private final String instance;

	private final Stopwatch uptime;

	private final Map<String, LockRun> known = new ConcurrentHashMap<>();

	private final Set<String> explained = ConcurrentHashMap.newKeySet();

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

	/** Say once why the calls of a new job do nothing. */
	void explainWait(OnceJob job, RunPeriod period) {
		if (this.explained.add(job.name())) {
			logger.info(("The job %s is new and has fromNextTick, so it is not due before %s. To run it in a test, "
					+ "call LockFaults.makeDue")
				.formatted(LockRequest.describe(job.name()), period.end()));
		}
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
