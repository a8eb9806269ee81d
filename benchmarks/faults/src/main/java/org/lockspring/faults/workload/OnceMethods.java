package org.lockspring.faults.workload;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;
import org.lockspring.annotation.OnBusy;
import org.springframework.stereotype.Component;

/**
 * Methods whose work is done once.
 */
@Component
public class OnceMethods {

	/**
	 * Run a body once.
	 * @param key what to lock
	 * @param body what to run
	 * @throws Exception as the body throws
	 */
	@DistributedLock(key = "#key", mode = LockMode.CORRECTNESS, once = "forever", onBusy = OnBusy.SKIP)
	public void forever(String key, Locking.Body body) throws Exception {
		body.run(new LockedByAnnotation());
	}

	/**
	 * Run a body once, and tell a busy lock from work that is done.
	 * @param item what to lock, never a key of another method
	 * @param body what to run
	 * @throws Exception if the lock is busy or the work is done, or as the body throws
	 */
	@DistributedLock(key = "#item", mode = LockMode.CORRECTNESS, once = "forever")
	public void foreverOrThrow(String item, Locking.Body body) throws Exception {
		body.run(new LockedByAnnotation());
	}

	/**
	 * Run a body once in each second.
	 * @param job what to lock, never a key of the other method
	 * @param body what to run
	 * @throws Exception as the body throws
	 */
	@DistributedLock(key = "#job", mode = LockMode.CORRECTNESS, once = "* * * * * *", onBusy = OnBusy.SKIP)
	public void eachSecond(String job, Locking.Body body) throws Exception {
		body.run(new LockedByAnnotation());
	}

}
