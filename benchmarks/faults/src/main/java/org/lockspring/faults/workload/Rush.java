package org.lockspring.faults.workload;

import java.util.List;
import java.util.Random;

import org.springframework.stereotype.Component;

/**
 * One counter in the database for several threads of each worker. They work so briefly
 * that they get their tokens in batches.
 */
@Component
public class Rush implements Workload {

	/** The name of the workload, and of its counter. */
	public static final String NAME = "rush";

	private final Ledger ledger;

	/**
	 * Create a workload.
	 * @param ledger where the counter is
	 */
	public Rush(Ledger ledger) {
		this.ledger = ledger;
	}

	@Override
	public String name() {
		return NAME;
	}

	@Override
	public int threads() {
		return 6;
	}

	@Override
	public List<String> locks(int thread, Random random) {
		return List.of(NAME);
	}

	@Override
	public void run(List<String> keys, Holding holding, Step step) throws Exception {
		Pace pace = (step.random().nextInt(20) == 0) ? step.pace() : Pace.NONE;
		this.ledger.increment(keys.get(0), holding, new Step(step.operation(), step.guard(), pace, step.random()));
	}

	@Override
	public boolean isTransactional() {
		return true;
	}

}
