package org.lockspring.annotation;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;
import org.lockspring.backend.Acquisition;
import org.lockspring.backend.Assumption;
import org.lockspring.backend.LockAttempt;
import org.lockspring.backend.LockBackend;
import org.lockspring.backend.LockEntry;
import org.lockspring.backend.LockEntry.Ownership;
import org.lockspring.fencing.FencingToken;
import org.lockspring.memory.MemoryLockBackend;

/**
 * A real store that remembers what it was asked, in order.
 */
public class RecordingBackend implements LockBackend {

	private final MemoryLockBackend store = new MemoryLockBackend();

	final List<String> events = new CopyOnWriteArrayList<>();

	final List<LockAttempt> attempts = new CopyOnWriteArrayList<>();

	@Override
	public String name() {
		return "recording";
	}

	@Override
	public boolean supports(LockMode mode) {
		return true;
	}

	@Override
	public CompletionStage<Acquisition> acquire(LockAttempt attempt) {
		this.attempts.add(attempt);
		return this.store.acquire(attempt).thenApply((acquisition) -> record(attempt, acquisition));
	}

	@Override
	public CompletionStage<Boolean> withdraw(LockAttempt attempt) {
		return this.store.withdraw(attempt);
	}

	private Acquisition record(LockAttempt attempt, Acquisition acquisition) {
		if (acquisition instanceof Acquisition.Granted granted) {
			this.events.add("acquired " + key(attempt.name()));
			return new Acquisition.Granted(new Recorded(attempt, granted.entry()));
		}
		this.events.add("busy " + key(attempt.name()));
		return acquisition;
	}

	@Override
	public List<Assumption> assumptions(LockMode mode) {
		return List.of();
	}

	/** Take a key as another process would. */
	LockEntry holdElsewhere(String key) {
		return holdElsewhere(key, Duration.ofMinutes(1));
	}

	LockEntry holdElsewhere(String key, Duration ttl) {
		LockAttempt attempt = new LockAttempt("application:{" + key + "}", "elsewhere", LockMode.EFFICIENCY, ttl,
				"a test");
		return ((Acquisition.Granted) this.store.acquire(attempt).toCompletableFuture().join()).entry();
	}

	boolean isFree(String key) {
		LockAttempt attempt = new LockAttempt("application:{" + key + "}", "probe", LockMode.EFFICIENCY,
				Duration.ofMinutes(1), "a test");
		if (this.store.acquire(attempt).toCompletableFuture().join() instanceof Acquisition.Granted granted) {
			granted.entry().release();
			return true;
		}
		return false;
	}

	/** Return the keys that were granted. */
	public List<String> acquired() {
		return this.events.stream()
			.filter((event) -> event.startsWith("acquired "))
			.map((event) -> event.substring("acquired ".length()))
			.toList();
	}

	void clear() {
		this.events.clear();
		this.attempts.clear();
	}

	private static String key(String name) {
		return name.substring(name.indexOf('{') + 1, name.length() - 1);
	}

	private final class Recorded implements LockEntry {

		private final LockAttempt attempt;

		private final LockEntry lease;

		Recorded(LockAttempt attempt, LockEntry lease) {
			this.attempt = attempt;
			this.lease = lease;
		}

		@Override
		public @Nullable FencingToken fencingToken() {
			return this.lease.fencingToken();
		}

		@Override
		public CompletionStage<Ownership> renew(Duration ttl) {
			return this.lease.renew(ttl);
		}

		@Override
		public CompletionStage<Ownership> release() {
			RecordingBackend.this.events.add("released " + key(this.attempt.name()));
			return this.lease.release();
		}

	}

}
