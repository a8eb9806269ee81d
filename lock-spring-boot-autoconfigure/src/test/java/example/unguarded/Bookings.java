package example.unguarded;

import org.lockspring.LockMode;
import org.lockspring.annotation.DistributedLock;

/** Locks, and leaves the fence to other beans. */
public class Bookings {

	@DistributedLock(key = "seat", mode = LockMode.CORRECTNESS)
	public void book(Runnable work) {
		work.run();
	}

}
