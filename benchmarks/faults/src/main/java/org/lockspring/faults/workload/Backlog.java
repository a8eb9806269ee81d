package org.lockspring.faults.workload;

import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

import org.lockspring.WorkAlreadyDoneException;

import org.springframework.stereotype.Component;

/**
 * As {@link Once}, but a worker asks for a key until its work is done, and only then for
 * the next one. A stalled holder therefore always has a successor.
 */
@Component
public class Backlog implements Workload {

	/** What the keys begin with whose work is never done again. */
	public static final String ITEM = "once-item-";

	private final AtomicLong next = new AtomicLong();

	private final OnceMethods methods;

	private final Ledger ledger;

	Backlog(OnceMethods methods, Ledger ledger) {
		this.methods = methods;
		this.ledger = ledger;
	}

	@Override
	public String name() {
		return "backlog";
	}

	@Override
	public int threads() {
		return 2;
	}

	/**
	 * Otherwise, a worker that was behind would begin with keys that nobody else wants.
	 */
	@Override
	public void reset() {
		this.next.set(0);
	}

	@Override
	public List<String> locks(int thread, Random random) {
		return List.of((thread == 0) ? Once.EACH_SECOND : ITEM + this.next.get());
	}

	@Override
	public void request(List<String> keys, Locking locking, Locking.Body body) throws Exception {
		String key = keys.get(0);
		if (key.endsWith(Once.EACH_SECOND)) {
			Thread.sleep(200); // mostly, the work is done already
			this.methods.eachSecond(key, body);
		}
		else {
			try {
				this.methods.foreverOrThrow(key, body);
			}
			catch (WorkAlreadyDoneException ex) {
				// Another worker was first
			}
			this.next.incrementAndGet();
		}
	}

	@Override
	public void run(List<String> keys, Holding holding, Step step) throws Exception {
		this.ledger.doOnce(keys.get(0), holding, step);
	}

	@Override
	public boolean isTransactional() {
		return true;
	}

}
