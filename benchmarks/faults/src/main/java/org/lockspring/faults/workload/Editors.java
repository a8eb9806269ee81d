package org.lockspring.faults.workload;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockUnavailableException;
import org.lockspring.core.NamedLocks;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.stereotype.Component;

/**
 * Users acquire a named lock, extend it halfway through their work, and release it. Each
 * thread is one user, who keeps that name from one edit to the next.
 */
@Component
public class Editors implements Workload {

	/** The name of the workload. */
	public static final String NAME = "editors";

	private static final ThreadLocal<String> user = ThreadLocal.withInitial(() -> UUID.randomUUID().toString());

	private final ObjectProvider<NamedLocks> locks;

	Editors(ObjectProvider<NamedLocks> locks) {
		this.locks = locks;
	}

	@Override
	public String name() {
		return NAME;
	}

	@Override
	public int threads() {
		return 3;
	}

	@Override
	public List<String> locks(int thread, Random random) {
		// Only a lock that was free before a failover can be granted on both sides of it
		return List.of((thread == 0) ? "draft" : "draft-" + System.nanoTime() / Duration.ofSeconds(1).toNanos());
	}

	@Override
	public void request(List<String> keys, Locking locking, Locking.Body body) throws Exception {
		// Named locks do not wait
		Thread.sleep(40);
		Edit edit = new Edit(locking.named(this.locks.getObject()), keys.get(0), user.get());
		edit.acquire();
		try {
			body.run(edit);
		}
		finally {
			release(edit);
		}
	}

	private static void release(Edit edit) {
		try {
			edit.locks.release(edit.key, edit.name);
		}
		catch (LockUnavailableException ex) {
			// The request may still arrive, and end the next lock of the same name
			user.remove();
			throw ex;
		}
	}

	@Override
	public void run(List<String> keys, Holding holding, Step step) throws Exception {
		step.pause();
		((Edit) holding).extend();
		step.pause();
	}

	/**
	 * A named lock as its user sees it: held for one ttl after each confirmed request.
	 */
	private static final class Edit implements Holding {

		/** Less the allowance for clock drift. */
		private static final long VALIDITY = Timing.TTL.toNanos() * 99 / 100 - 2_000_000;

		private final NamedLocks locks;

		private final String key;

		private final String name;

		private long confirmed;

		Edit(NamedLocks locks, String key, String name) {
			this.locks = locks;
			this.key = key;
			this.name = name;
		}

		void acquire() {
			confirm(() -> this.locks.acquire(this.key, this.name, Timing.TTL));
		}

		void extend() {
			confirm(() -> this.locks.extend(this.key, this.name, Timing.TTL));
		}

		private void confirm(Runnable request) {
			long sent = System.nanoTime();
			request.run();
			this.confirmed = sent;
		}

		@Override
		public @Nullable Long token(String key) {
			return null;
		}

		@Override
		public boolean isValid(String key) {
			return System.nanoTime() - this.confirmed < VALIDITY;
		}

	}

}
