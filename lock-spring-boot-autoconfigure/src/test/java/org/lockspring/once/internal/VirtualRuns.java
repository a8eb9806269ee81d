package org.lockspring.once.internal;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;

import org.lockspring.LockLease;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.TransactionLocks;
import org.lockspring.backend.internal.RivalSearch;
import org.lockspring.backend.internal.RunStore;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.core.internal.section.MethodCallback;
import org.lockspring.once.CurrentRun;
import org.lockspring.once.RunPeriod;

import org.springframework.util.ClassUtils;

/** A table of runs in memory, with a clock that the test sets. */
class VirtualRuns implements RunStore {

	private final Map<String, NavigableMap<String, StoredRun>> rows = new HashMap<>();

	private final Map<String, List<LockRun>> all = new HashMap<>();

	Instant time;

	VirtualRuns(Instant time) {
		this.time = time;
	}

	/** Start an instance whose waits advance the clock. */
	OnceRuns start() {
		Instant start = this.time;
		return new OnceRuns(this, null, "jobs", "instance", Set.of(), new Stopwatch() {

			@Override
			public Duration elapsed() {
				return Duration.between(start, VirtualRuns.this.time);
			}

			@Override
			public void sleep(Duration duration) {
				VirtualRuns.this.sleep(duration);
			}

		});
	}

	void sleep(Duration duration) {
		this.time = this.time.plus(duration);
	}

	/**
	 * Call a job as the annotation does.
	 * @return the period that the call has served or has failed in; {@code null} if it
	 * was skipped
	 */
	static RunPeriod call(OnceRuns runs, OnceJob job, boolean fails) {
		LockLease lease = (LockLease) Proxy.newProxyInstance(LockLease.class.getClassLoader(),
				new Class<?>[] { LockLease.class }, (proxy, method, args) -> job.name());
		AtomicReference<RunPeriod> served = new AtomicReference<>();
		runs.awaitTick(job);
		try {
			runs.execute(lease, job, new MethodCallback<Object, Throwable>() {

				@Override
				public Object doWithLock(LockLease held) throws IOException {
					served.set(CurrentRun.period());
					if (fails) {
						throw new IOException();
					}
					return null;
				}

				@Override
				public Method method() {
					return ClassUtils.getMethod(Runnable.class, "run");
				}

				@Override
				public Class<?> type() {
					return Runnable.class;
				}

			}, (run) -> null);
		}
		catch (IOException expected) {
			// The caller has asked for it
		}
		catch (Throwable ex) {
			throw new IllegalStateException(ex);
		}
		return served.get();
	}

	/** Return the runs that settle the periods of a key, the oldest first. */
	List<StoredRun> settled(String key) {
		return List.copyOf(periods("jobs:{" + key + "}").values());
	}

	private NavigableMap<String, StoredRun> periods(String name) {
		return this.rows.computeIfAbsent(name, (absent) -> new TreeMap<>());
	}

	private void log(LockRun run) {
		this.all.computeIfAbsent(run.key(), (absent) -> new ArrayList<>()).add(run);
	}

	@Override
	public Instant now() {
		return this.time;
	}

	@Override
	public <T> T execute(TransactionLocks.Call call, LockRun run, TransactionLocks.Section<T> work,
			Function<LockRun, T> done) throws Throwable {
		return execute(call, new StoredRun(run, null), null, work, done);
	}

	@Override
	public <T> T execute(TransactionLocks.Call call, StoredRun stored, RivalSearch rival,
			TransactionLocks.Section<T> work, Function<LockRun, T> done) throws Throwable {
		LockRun other = other(stored.run(), rival);
		if (other != null) {
			return done.apply(other);
		}
		try {
			T result = work.run(List.of());
			add(new StoredRun(stored.run().withEnd(Outcome.COMMITTED, Duration.ZERO), stored.offset()), null);
			((CountedWork) work).ended(Outcome.COMMITTED);
			return result;
		}
		catch (IOException ex) {
			log(stored.run().withEnd(Outcome.FAILED, Duration.ZERO));
			throw ex;
		}
	}

	private LockRun other(LockRun run, RivalSearch rival) {
		StoredRun same = periods(run.key()).get(run.period());
		return (same != null) ? same.run() : (rival != null) ? rival.in(this, run.key()) : null;
	}

	@Override
	public LockRun add(LockRun run) {
		return add(new StoredRun(run, null), null);
	}

	@Override
	public LockRun add(StoredRun stored, RivalSearch rival) {
		LockRun other = other(stored.run(), rival);
		if (other == null) {
			periods(stored.run().key()).put(stored.run().period(), stored);
			log(stored.run());
		}
		return other;
	}

	@Override
	public void end(LockRun run) {
		periods(run.key()).computeIfPresent(run.period(), (period, before) -> new StoredRun(run, before.offset()));
	}

	@Override
	public List<LockRun> latest(String name, int limit) {
		List<LockRun> runs = this.all.getOrDefault(name, List.of());
		return IntStream.range(0, Math.min(limit, runs.size())).mapToObj((i) -> runs.get(runs.size() - 1 - i)).toList();
	}

	@Override
	public List<StoredRun> latestPeriods(String name, Instant before, int limit) {
		List<StoredRun> latest = new ArrayList<>();
		Iterator<StoredRun> runs = periods(name).headMap(before.toString(), false).descendingMap().values().iterator();
		while (runs.hasNext() && latest.size() < limit) {
			latest.add(runs.next());
		}
		return latest;
	}

	@Override
	public String firstName(String from) {
		return null;
	}

	@Override
	public void withdraw(LockRun run) {
		end(run);
	}

	@Override
	public void forget(String name) {
		throw new UnsupportedOperationException();
	}

	@Override
	public boolean suspendsCaller(TransactionLocks.Call call) {
		return false;
	}

	@Override
	public void validate(TransactionLocks.Call call) {
		throw new UnsupportedOperationException();
	}

}
