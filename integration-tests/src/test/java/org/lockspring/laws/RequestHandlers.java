package org.lockspring.laws;

import java.io.IOException;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Each way to lock a method. The subclasses declare transactions. */
class RequestHandlers {

	public void unlocked(String key, Work work) throws IOException {
		work.run();
	}

	@DistributedLock(key = "request:#{#key}", mode = LockMode.CORRECTNESS)
	public void locked(String key, Work work) throws IOException {
		work.run();
	}

	@DistributedLock(key = "request:#{#key}", mode = LockMode.CORRECTNESS, onBusy = OnBusy.SKIP)
	public void lockedOrSkip(String key, Work work) throws IOException {
		work.run();
	}

	@DistributedLock(key = "request:#{#key}", mode = LockMode.CORRECTNESS, once = "forever")
	public void once(String key, Work work) throws IOException {
		work.run();
	}

	@DistributedLock(key = "request:#{#key}", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
	public void onceOrSkip(String key, Work work) throws IOException {
		work.run();
	}

	@DistributedLock(key = "first", mode = LockMode.CORRECTNESS, waitTime = "1s")
	@DistributedLock(key = "request:#{#key}", mode = LockMode.CORRECTNESS)
	public void twoLocks(String key, Work work) throws IOException {
		work.run();
	}

	@DistributedLock(key = "first", mode = LockMode.CORRECTNESS, waitTime = "1s")
	@DistributedLock(key = "request:#{#key}", mode = LockMode.CORRECTNESS, onBusy = OnBusy.SKIP)
	public void twoLocksOrSkip(String key, Work work) throws IOException {
		work.run();
	}

	interface Work {

		void run() throws IOException;

	}

	@Transactional
	static class Required extends RequestHandlers {

		@Override
		public void unlocked(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void locked(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void lockedOrSkip(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void once(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void onceOrSkip(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void twoLocks(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void twoLocksOrSkip(String key, Work work) throws IOException {
			work.run();
		}

	}

	@Transactional(propagation = Propagation.NESTED)
	static class Nested extends RequestHandlers {

		@Override
		public void unlocked(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void locked(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void lockedOrSkip(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void once(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void onceOrSkip(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void twoLocks(String key, Work work) throws IOException {
			work.run();
		}

		@Override
		public void twoLocksOrSkip(String key, Work work) throws IOException {
			work.run();
		}

	}

}
