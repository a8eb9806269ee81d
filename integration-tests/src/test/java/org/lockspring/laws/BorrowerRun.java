package org.lockspring.laws;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.LockLostException;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.core.LeaseTaskDecorator;
import org.lockspring.laws.Borrower.Pause;
import org.lockspring.laws.Borrower.Rival;
import org.lockspring.laws.Borrower.Step;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Level;
import org.lockspring.laws.Journal.Outer;
import org.lockspring.testing.CheckedThread;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The run of the holder of a {@link Borrower} program. It is the transaction manager's
 * last listener, so nothing of the library runs between it and a commit.
 */
final class BorrowerRun implements TransactionExecutionListener {

	/** The letters of the writes that the holder has reason to think committed. */
	final Set<String> acknowledged = new TreeSet<>();

	/** The failures of the other writes. */
	final Map<String, RuntimeException> failed = new TreeMap<>();

	RuntimeException failure;

	private final Program<Step> program;

	private final JournalInstance instance;

	private final JournalRows rows;

	private final BorrowerRival rival;

	private final LenderFaults faults;

	private final List<Runnable> laterTasks = new ArrayList<>();

	private final Set<String> callbacks = new TreeSet<>();

	private final AtomicBoolean pauses = new AtomicBoolean();

	/** The transaction that has written last. */
	private TransactionExecution writer;

	/** The value that the next write appends to; {@code null} if it has to read first. */
	private String seen;

	private boolean hasGap;

	BorrowerRun(Program<Step> program, JournalInstance instance, BorrowerRival rival, JournalRival other) {
		this.program = program;
		this.instance = instance;
		this.rows = instance.rows(program.get(Access.class));
		this.rival = rival;
		this.faults = new LenderFaults(new JdbcTemplate(instance.get(DataSource.class)), other);
	}

	void run(JournalEntry entry) {
		ConfigurableTransactionManager manager = this.instance.get(ConfigurableTransactionManager.class);
		manager.addListener(this);
		Runnable call = () -> entry.call((own) -> in(Propagation.REQUIRED, this::section));
		try {
			if (this.program.has(Outer.OUTER)) {
				in(Propagation.REQUIRED, call);
			}
			else {
				call.run();
			}
		}
		catch (RuntimeException ex) {
			this.failure = ex;
		}
		// The lender has ended, so there is none to break
		this.pauses.set(false);
		this.laterTasks.forEach(BorrowerRun::onThread);
		manager.getTransactionExecutionListeners().remove(this);
		if (reports(this.failure, LockOutcomeUnknownException.class)
				|| reports(this.failure, LockLostException.class)) {
			// Spring commits a callback's SQL silently, so only the call can report on it
			this.acknowledged.removeAll(this.callbacks);
		}
	}

	/** A method's own exception has that of the lock as a suppressed one. */
	static boolean reports(RuntimeException failure, Class<? extends RuntimeException> type) {
		return failure != null
				&& (type.isInstance(failure) || Stream.of(failure.getSuppressed()).anyMatch(type::isInstance));
	}

	private void section() {
		this.faults.identifyLender();
		char letter = 'a';
		for (Step step : this.program.under()) {
			step(step, String.valueOf(letter++));
			// Without a gap, an older holder waits until the first transaction has ended
			if (this.program.has(Rival.SUCCESSOR) || (this.program.has(Rival.OLDER_HOLDER) && this.hasGap)) {
				this.rival.resume();
			}
		}
	}

	private void step(Step step, String letter) {
		Runnable write = () -> attempt(letter, () -> append(letter));
		switch (step) {
			case READ -> this.seen = this.rows.read(1);
			case WRITE_NEW -> write.run();
			case WRITE_TASK -> onThread(new LeaseTaskDecorator().decorate(write));
			case WRITE_LATER -> this.laterTasks.add(new LeaseTaskDecorator().decorate(write));
			case WRITE_CALLBACK -> attempt(letter, () -> appendInCallback(letter));
			case FAIL -> this.faults.fail();
			case ROLLBACK -> this.faults.rollBack();
			case BREAK -> this.faults.closeConnection();
			case THROW -> throw new ArithmeticException("thrown by the program");
			case RIVAL -> {
				if (this.program.has(Rival.SUCCESSOR)) {
					this.pauses.set(true);
				}
				else {
					this.rival.start();
				}
			}
		}
		// A borrower may repeat the claim, and so close the gap
		this.hasGap = step == Step.FAIL || step == Step.ROLLBACK || step == Step.BREAK
				|| (this.hasGap && step == Step.RIVAL);
	}

	private void attempt(String letter, Runnable write) {
		try {
			write.run();
			this.acknowledged.add(letter);
		}
		catch (RuntimeException ex) {
			this.failed.put(letter, ex);
			this.seen = (this.seen != null) ? this.seen.replace(letter, "") : null;
		}
	}

	private void append(String letter) {
		transaction(Propagation.REQUIRES_NEW).executeWithoutResult((status) -> {
			write(letter);
			this.writer = status;
		});
	}

	private void appendInCallback(String letter) {
		this.callbacks.add(letter);
		in(Propagation.REQUIRES_NEW,
				() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCommit() {
						write(letter);
						reach(Pause.BEFORE_COMMIT);
					}

				}));
	}

	private void write(String letter) {
		this.seen = ((this.seen != null) ? this.seen : this.rows.read(1)) + letter;
		reach(Pause.BEFORE_WRITE);
		this.rows.write(1, this.seen);
	}

	@Override
	public void beforeCommit(TransactionExecution transaction) {
		if (transaction.equals(this.writer)) {
			reach(Pause.BEFORE_COMMIT);
		}
	}

	private void reach(Pause pause) {
		if (this.program.has(pause) && this.pauses.getAndSet(false)) {
			this.faults.closeConnection();
			this.rival.start();
		}
	}

	private static void onThread(Runnable task) {
		CheckedThread thread = new CheckedThread(task);
		thread.start();
		thread.assertSucceeds();
	}

	private void in(Propagation propagation, Runnable work) {
		transaction(propagation).executeWithoutResult((status) -> work.run());
	}

	private TransactionTemplate transaction(Propagation propagation) {
		TransactionTemplate transaction = this.instance.transaction(propagation);
		transaction.setIsolationLevelName("ISOLATION_" + this.program.get(Level.class));
		return transaction;
	}

	@Override
	public String toString() {
		return "%s, acknowledged %s, failed %s".formatted((this.failure != null) ? this.failure : "returned",
				this.acknowledged, this.failed);
	}

}
