package org.lockspring.once.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.backend.TransactionLocks.Section;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredRun;

import org.springframework.aop.framework.AopInfrastructureBean;

/** Remembers the runs of a test slice that has no database. Thread-safe. */
public final class MemoryRunStore implements RunStore, AopInfrastructureBean {

	/** The runs that keep others out, by their name and period. */
	private final Map<List<String>, StoredRun> runs = new HashMap<>();

	private final List<LockRun> repeatedFailures = new ArrayList<>();

	@Override
	public Instant now() {
		return Instant.now();
	}

	@Override
	public <T extends @Nullable Object> T execute(Call call, LockRun run, Section<T> work, Function<LockRun, T> done)
			throws Throwable {
		LockRun other = add(run);
		return (other != null) ? done.apply(other) : complete(run, work);
	}

	@Override
	public <T extends @Nullable Object> T execute(Call call, StoredRun run, RivalSearch rival, Section<T> work,
			Function<LockRun, T> done) throws Throwable {
		LockRun other = add(run, rival);
		return (other != null) ? done.apply(other) : complete(run.run(), work);
	}

	private <T extends @Nullable Object> T complete(LockRun run, Section<T> work) throws Throwable {
		Outcome outcome = Outcome.FAILED;
		try {
			T result = work.run(List.of());
			outcome = Outcome.COMMITTED;
			return result;
		}
		finally {
			settle(run.withEnd(outcome, Duration.between(run.startedAt(), now())), DeniableWork.isDenied(work));
		}
	}

	private synchronized void settle(LockRun run, boolean denied) {
		if (denied) {
			withdraw(run);
		}
		else if (run.outcome() == Outcome.FAILED) {
			withdraw(run);
			this.repeatedFailures.add(run);
		}
		else {
			end(run);
		}
	}

	@Override
	public synchronized @Nullable LockRun add(StoredRun run, RivalSearch rival) {
		LockRun other = rival.in(this, run.run().key());
		return (other != null) ? other : add(run);
	}

	@Override
	public @Nullable LockRun add(LockRun run) {
		return add(new StoredRun(run, null));
	}

	private synchronized @Nullable LockRun add(StoredRun run) {
		StoredRun other = this.runs.putIfAbsent(id(run.run()), run);
		return (other != null) ? other.run() : null;
	}

	@Override
	public synchronized void end(LockRun run) {
		this.runs.computeIfPresent(id(run), (id, started) -> new StoredRun(run, started.offset()));
	}

	@Override
	public synchronized void withdraw(LockRun run) {
		this.runs.remove(id(run));
	}

	private static List<String> id(LockRun run) {
		return List.of(run.key(), run.period());
	}

	@Override
	public synchronized void forget(String name) {
		this.runs.values().removeIf((stored) -> stored.run().key().equals(name));
		this.repeatedFailures.removeIf((run) -> run.key().equals(name));
	}

	/** Forget the runs of all names. */
	public synchronized void clear() {
		this.runs.clear();
		this.repeatedFailures.clear();
	}

	@Override
	public synchronized List<StoredRun> latestPeriods(String name, Instant before, int limit) {
		return this.runs.values()
			.stream()
			.filter((stored) -> stored.run().key().equals(name) && stored.run().periodEnd() != null
					&& stored.begin().isBefore(before))
			.sorted(Comparator.comparing(StoredRun::begin).reversed())
			.limit(limit)
			.toList();
	}

	@Override
	public synchronized List<LockRun> latest(String prefix, int limit) {
		return Stream.concat(this.runs.values().stream().map(StoredRun::run), this.repeatedFailures.stream())
			.filter((run) -> run.key().startsWith(prefix))
			.sorted(Comparator.comparing(LockRun::startedAt).reversed())
			.limit(limit)
			.toList();
	}

	/** No other namespace shares this store. */
	@Override
	public @Nullable String firstName(String from) {
		return null;
	}

	@Override
	public boolean suspendsCaller(Call call) {
		return false;
	}

	@Override
	public void validate(Call call) {
		// A run needs no transaction here
	}

}
