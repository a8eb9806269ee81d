package org.lockspring.faults.workload;

import java.util.List;
import java.util.Random;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/**
 * The counters of {@link Retries}, for locks that transactions hold on MySQL and MariaDB.
 * Every write is in the lock's transaction, as that backend requires. Half of the
 * transactions lose their lock, as in a deadlock, and continue.
 */
@Component
class Deadlocks implements Workload {

	private final JdbcTemplate jdbc;

	private final Ledger ledger;

	Deadlocks(JdbcTemplate jdbc, Ledger ledger) {
		this.jdbc = jdbc;
		this.ledger = ledger;
	}

	@Override
	public String name() {
		return "deadlocks";
	}

	@Override
	public int threads() {
		return Retries.COUNTERS;
	}

	@Override
	public List<String> locks(int thread, Random random) {
		return List.of("retry-" + thread);
	}

	@Override
	@Transactional
	public void run(List<String> keys, Holding holding, Step step) throws Exception {
		if (step.random().nextBoolean()) {
			this.jdbc.execute("ROLLBACK");
		}
		this.ledger.increment(keys.get(0), holding, step);
	}

	@Override
	public boolean isTransactional() {
		return true;
	}

}
