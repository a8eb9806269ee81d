package org.lockspring.sample;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockTemplate;

import org.springframework.stereotype.Service;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Empties several accounts into another one. An annotation would hold all locks for the
 * whole method, and fail if one is busy. With {@link LockTemplate}, each iteration locks
 * only the two accounts that it changes.
 */
@Service
class SweepService {

	private final LockTemplate locks;

	private final TransactionTemplate transaction;

	private final Ledger ledger;

	private final TransferService transfers;

	SweepService(LockTemplate locks, TransactionTemplate transaction, Ledger ledger, TransferService transfers) {
		this.locks = locks;
		this.transaction = transaction;
		this.ledger = ledger;
		this.transfers = transfers;
	}

	/**
	 * Each transfer commits separately, so an exception can leave a sweep half done.
	 * Repeating it is safe, because it moves only what is left.
	 */
	Result sweep(List<String> accounts, String to) {
		long moved = 0;
		List<String> skipped = new ArrayList<>();
		for (String from : accounts) {
			try {
				moved += this.locks.executeAll(List.of(lockOf(from), lockOf(to)), (lease) -> moveBalance(from, to));
			}
			catch (LockNotAcquiredException ex) {
				skipped.add(from);
			}
		}
		return new Result(moved, skipped);
	}

	/** The transaction begins under the locks, and is therefore fenced. */
	private long moveBalance(String from, String to) {
		return this.transaction.execute((status) -> {
			long balance = this.ledger.balance(from);
			if (balance > 0) {
				this.transfers.move(from, to, balance);
			}
			return balance;
		});
	}

	/** The same key and mode as in {@link TransferService} give the same lock. */
	private static LockRequest lockOf(String account) {
		return LockRequest.of("account:" + account).withMode(LockMode.CORRECTNESS).withWaitTime(Duration.ofMillis(500));
	}

	record Result(long moved, List<String> skipped) {
	}

}
