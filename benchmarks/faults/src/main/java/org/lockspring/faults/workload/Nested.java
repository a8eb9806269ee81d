package org.lockspring.faults.workload;

import java.util.List;
import java.util.Random;

import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/**
 * Transfers within two pairs of accounts. Each is written in a {@code REQUIRES_NEW}
 * transaction, while the outer one is open and has the claims.
 */
@Component
class Nested implements Workload {

	private final Ledger ledger;

	Nested(Ledger ledger) {
		this.ledger = ledger;
	}

	@Override
	public String name() {
		return "nested";
	}

	@Override
	public int threads() {
		return Transfers.ACCOUNTS / 2;
	}

	@Override
	public List<String> locks(int thread, Random random) {
		return List.of("account-" + (2 * thread), "account-" + (2 * thread + 1));
	}

	@Override
	@Transactional
	public void run(List<String> keys, Holding holding, Step step) throws Exception {
		this.ledger.transferInNewTransaction(keys, holding, step);
	}

	@Override
	public boolean isTransactional() {
		return true;
	}

}
