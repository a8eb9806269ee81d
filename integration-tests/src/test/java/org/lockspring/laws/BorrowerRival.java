package org.lockspring.laws;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.laws.Borrower.Rival;
import org.lockspring.laws.Borrower.Step;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Takeover.Waking;
import org.lockspring.testing.CheckedThread;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/** The one call of the second instance in a {@link Borrower} program. */
final class BorrowerRival {

	static final String DIGIT = "0";

	/**
	 * How long one side waits for the other, in milliseconds, if that may be waiting for
	 * a row. The laws hold wherever it has got to.
	 */
	private static final long HEAD_START = 300;

	/** The value that the rival has read under the lock. */
	volatile String read;

	volatile boolean acknowledged;

	private volatile RuntimeException failure;

	private final Program<Step> program;

	private final JournalRival rival;

	private final JournalRows rows;

	/** {@code null} unless the rival is the older holder. */
	private final LockLease older;

	private final CompletableFuture<Boolean> hasRead = new CompletableFuture<>();

	private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();

	private final CompletableFuture<Boolean> done = new CompletableFuture<>();

	private final CheckedThread thread = new CheckedThread(this::run);

	private volatile boolean started;

	BorrowerRival(Program<Step> program, JournalRival rival) {
		this.program = program;
		this.rival = rival;
		this.rows = rival.instance().rows(Access.JDBC_TEMPLATE);
		this.older = program.has(Rival.OLDER_HOLDER)
				? rival.instance().locks().acquireDetached(JournalEntry.request(Borrower.frame(program))) : null;
		if (this.older != null) {
			rival.evict(program.get(Backend.class));
		}
	}

	/** Begin the call, and return when the holder is to continue. */
	void start() {
		this.started = true;
		if (this.program.has(Rival.SUCCESSOR)) {
			this.rival.evict(this.program.get(Backend.class));
		}
		this.thread.start();
		if (!this.program.has(Rival.OLDER_HOLDER)) {
			this.hasRead.orTimeout(2, TimeUnit.MINUTES).join();
		}
		if (!this.program.has(Rival.NEXT_CALLER) && this.program.has(Waking.WAKES_LATE)) {
			giveHeadStart(this.done);
		}
	}

	/** Let a call that has begun run to its end. */
	void resume() {
		if (this.started) {
			this.resumed.complete(true);
			this.thread.assertSucceeds();
		}
	}

	void finish() {
		resume();
		if (this.older != null) {
			this.older.close();
		}
		this.rival.instance().settle();
	}

	private void run() {
		TransactionTemplate transaction = this.rival.instance().transaction(Propagation.REQUIRED);
		try {
			switch (this.program.get(Rival.class)) {
				case NEXT_CALLER -> {
					transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
					transaction.executeWithoutResult((status) -> lockAfterSnapshot());
				}
				case OLDER_HOLDER -> CurrentLock.with(this.older, () -> {
					transaction.executeWithoutResult((status) -> append(1));
					return true;
				});
				case SUCCESSOR -> lock(() -> transaction.executeWithoutResult((status) -> append(1)));
			}
			this.acknowledged = true;
		}
		catch (RuntimeException ex) {
			this.failure = ex;
		}
		finally {
			this.hasRead.complete(true);
			this.done.complete(true);
		}
	}

	private void lockAfterSnapshot() {
		this.rows.read(1);
		this.hasRead.complete(true);
		this.resumed.join();
		// In the same row, PostgreSQL would refuse the write whatever the lock does
		lock(() -> append(2));
	}

	private void lock(Runnable section) {
		this.rival.instance().get(JournalApplication.Plain.class).correct(section);
	}

	private void append(int journal) {
		this.read = this.rows.read(1);
		this.hasRead.complete(true);
		if (this.program.has(Waking.WAKES_BETWEEN)) {
			giveHeadStart(this.resumed);
		}
		this.rows.write(journal, this.read + DIGIT);
	}

	private static void giveHeadStart(CompletableFuture<Boolean> other) {
		other.copy().completeOnTimeout(false, HEAD_START, TimeUnit.MILLISECONDS).join();
	}

	@Override
	public String toString() {
		return "read '%s', %s".formatted(this.read, this.acknowledged ? "returned" : this.failure);
	}

}
