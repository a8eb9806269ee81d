package org.lockspring.laws;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import javax.sql.DataSource;

import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Journal.Entry;
import org.lockspring.laws.Takeover.Step;
import org.lockspring.laws.Takeover.Successor;
import org.lockspring.laws.Takeover.Waking;
import org.lockspring.testing.CheckedThread;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * One call of the second instance, which reads all journals and then appends a digit. The
 * database does the appending, so a commit after the read stays visible to the oracle.
 */
final class TakeoverSuccessor {

	static final String DIGIT = "0";

	/**
	 * How long the holder may run between the read and the write, in milliseconds. It may
	 * be waiting for this call's claim, and the laws hold wherever it has got to.
	 */
	private static final long HEAD_START = 300;

	/** {@code null} if the critical section has not run. */
	volatile List<String> read;

	volatile RuntimeException failure;

	/** Whether the holder has written on the connection of a completed transaction. */
	volatile boolean meetsTrailingWrites;

	private final Program<Step> program;

	private final JournalRival rival;

	private final CompletableFuture<Boolean> holderWakes = new CompletableFuture<>();

	private final CompletableFuture<Boolean> holderDone = new CompletableFuture<>();

	private final CheckedThread thread = new CheckedThread(this::run);

	TakeoverSuccessor(Program<Step> program, JournalRival rival) {
		this.program = program;
		this.rival = rival;
	}

	/** Take the lock from the holder, and return when the holder is to continue. */
	void takeOver() {
		this.rival.evict(this.program.get(Backend.class));
		this.thread.start();
		this.holderWakes.orTimeout(2, TimeUnit.MINUTES).join();
	}

	boolean hasStarted() {
		return this.holderWakes.isDone();
	}

	void finish() {
		this.holderDone.complete(true);
		if (hasStarted()) {
			this.thread.assertSucceeds();
			this.rival.instance().settle();
		}
	}

	private void run() {
		TransactionTemplate transaction = this.rival.instance().transaction(Propagation.REQUIRED);
		transaction.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
		try {
			switch (this.program.get(Successor.class)) {
				case CLAIMS_AT_BEGIN -> call(JournalApplication.Declaring.class, this::append);
				case CLAIMS_AHEAD ->
					call(JournalApplication.Plain.class, () -> transaction.executeWithoutResult((status) -> append()));
				case CLAIMS_INSIDE ->
					transaction.executeWithoutResult((status) -> call(JournalApplication.Plain.class, this::append));
			}
		}
		catch (RuntimeException ex) {
			this.failure = ex;
		}
		finally {
			this.holderWakes.complete(true);
		}
	}

	private void call(Class<? extends JournalApplication.Service> service, Runnable section) {
		if (this.program.has(Entry.ONCE)) {
			this.rival.instance().get(service).correctOnce(section);
		}
		else {
			this.rival.instance().get(service).correct(section);
		}
	}

	private void append() {
		this.read = this.rival.journals();
		if (this.program.has(Waking.WAKES_BETWEEN)) {
			this.holderWakes.complete(true);
			this.holderDone.completeOnTimeout(false, HEAD_START, TimeUnit.MILLISECONDS).join();
		}
		JdbcTemplate jdbc = new JdbcTemplate(this.rival.instance().get(DataSource.class));
		jdbc.setQueryTimeout(this.meetsTrailingWrites ? 1 : 10);
		jdbc.update("UPDATE journal SET letters = CONCAT(letters, ?)", DIGIT);
	}

	@Override
	public String toString() {
		return "read %s, %s".formatted(this.read, (this.failure != null) ? this.failure : "returned");
	}

}
