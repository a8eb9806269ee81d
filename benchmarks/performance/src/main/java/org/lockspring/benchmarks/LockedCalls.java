package org.lockspring.benchmarks;

import java.util.List;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;

import org.springframework.transaction.annotation.Transactional;

/** The transactions of the {@link Features}. Only the starter makes them lock. */
class LockedCalls {

	@Transactional
	void unlocked(Runnable work) {
		work.run();
	}

	@Transactional
	@DistributedLock(key = "#keys", mode = LockMode.CORRECTNESS)
	void fenced(List<String> keys, Runnable work) {
		work.run();
	}

	/** A method for applications that have no database. */
	static class Skipping {

		@DistributedLock(key = "#key", onBusy = OnBusy.SKIP)
		void run(String key, Runnable work) {
			work.run();
		}

	}

	/** A method for applications that have completion records. */
	static class Once {

		@Transactional
		@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
		void run(String key, Runnable work) {
			work.run();
		}

	}

}
