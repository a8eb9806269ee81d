package org.lockspring.faults.workload;

import java.util.List;
import java.util.Random;

import org.springframework.stereotype.Component;

/**
 * Holds ordinary locks on the keys of the {@link Readers}: one in the mode of the run,
 * and one always in {@code EFFICIENCY}.
 */
@Component
public class Writers implements Workload {

	private static final String IN_EFFICIENCY = "rates";

	static final List<String> KEYS = List.of("prices", IN_EFFICIENCY);

	private final EfficiencyLocking efficiency;

	Writers(EfficiencyLocking efficiency) {
		this.efficiency = efficiency;
	}

	@Override
	public String name() {
		return "writers";
	}

	@Override
	public int threads() {
		return KEYS.size();
	}

	@Override
	public List<String> locks(int thread, Random random) {
		return List.of(KEYS.get(thread));
	}

	@Override
	public void request(List<String> keys, Locking locking, Locking.Body body) throws Exception {
		// Waiting writers go first, so without a break they would starve the readers
		Thread.sleep(400);
		(keys.get(0).endsWith(IN_EFFICIENCY) ? this.efficiency : locking).run(keys, body);
	}

	@Override
	public void run(List<String> keys, Holding holding, Step step) throws Exception {
		step.pause();
	}

}
