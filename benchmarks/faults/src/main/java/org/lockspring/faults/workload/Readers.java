package org.lockspring.faults.workload;

import java.util.List;
import java.util.Random;

import org.springframework.stereotype.Component;

/**
 * Holds shared locks on the keys of the {@link Writers}. Each key has two threads in each
 * worker, so that readers also share an entry.
 */
@Component
public class Readers implements Workload {

	/** The name by which the checks recognize a shared holder. */
	public static final String NAME = "readers";

	@Override
	public String name() {
		return NAME;
	}

	@Override
	public int threads() {
		return 2 * Writers.KEYS.size();
	}

	@Override
	public List<String> locks(int thread, Random random) {
		return List.of(Writers.KEYS.get(thread % Writers.KEYS.size()));
	}

	@Override
	public void request(List<String> keys, Locking locking, Locking.Body body) throws Exception {
		locking.share(keys.get(0), body);
	}

	@Override
	public void run(List<String> keys, Holding holding, Step step) throws Exception {
		step.pause();
	}

}
