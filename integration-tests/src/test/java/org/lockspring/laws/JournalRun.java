package org.lockspring.laws;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import javax.sql.DataSource;

import jakarta.persistence.EntityManagerFactory;
import org.lockspring.CurrentLock;
import org.lockspring.LockRequest;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Journal.Entry;
import org.lockspring.laws.Journal.Level;
import org.lockspring.laws.Journal.Outer;
import org.lockspring.laws.Journal.Own;
import org.lockspring.laws.Journal.Setup;
import org.lockspring.laws.Journal.Start;
import org.lockspring.laws.Journal.Step;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.ServletWebRequest;

import static org.assertj.core.api.Assertions.entry;

/** One run of a {@link Journal} program, with its locks or without. */
final class JournalRun {

	/** What the program has read, and the state of its transactions. */
	final List<String> trace = new ArrayList<>();

	final List<String> lockedReads = new ArrayList<>();

	/** The digits of the rival's calls that have committed. */
	String rivals = "";

	/** Those of them that preceded the acquisition. */
	String earlierRivals = "";

	boolean entered;

	boolean overtaken;

	/** Whether a cache or a snapshot has hidden a write of the program from itself. */
	boolean missedOwnWrite;

	private String lastWrite = "";

	RuntimeException failure;

	List<String> journals;

	private final Program<Step> program;

	private final JournalInstance instance;

	private final JournalRival rival;

	/** {@code null} in the reference run. */
	private final JournalEntry entry;

	private char letter = 'a';

	/** What the next write appends to; {@code null} if it has to read first. */
	private String seen;

	JournalRun(Program<Step> program, JournalInstance instance, JournalRival rival, JournalEntry entry) {
		this.program = program;
		this.instance = instance;
		this.rival = rival;
		this.entry = entry;
	}

	JournalRun run() {
		this.rival.reset();
		// The library may connect when it is first used
		this.instance.rows(this.program.get(Access.class));
		attempt(this.program.has(Access.OPEN_IN_VIEW) ? this::inView : this::outer);
		this.trace.add(state() + TransactionSynchronizationManager.getResourceMap().size() + CurrentLock.leases());
		this.journals = this.rival.journals();
		return this;
	}

	private void attempt(Runnable code) {
		try {
			code.run();
		}
		catch (RuntimeException ex) {
			this.failure = ex;
		}
	}

	private void inView() {
		OpenEntityManagerInViewInterceptor view = new OpenEntityManagerInViewInterceptor();
		view.setEntityManagerFactory(this.instance.get(EntityManagerFactory.class));
		ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
		view.preHandle(request);
		try {
			outer();
		}
		finally {
			view.afterCompletion(request, null);
		}
	}

	private void outer() {
		TransactionTemplate outer = transaction(
				this.program.has(Outer.SYNCHRONIZATION) ? Propagation.SUPPORTS : Propagation.REQUIRED);
		outer.setReadOnly(this.program.has(Outer.READ_ONLY));
		Runnable listener = () -> attempt(() -> phases(null));
		switch (this.program.get(Outer.class)) {
			case NOTHING -> phases(null);
			case OUTER, READ_ONLY, SYNCHRONIZATION -> outer.executeWithoutResult(this::phases);
			case LISTENER -> outer.executeWithoutResult((status) -> this.instance.context.publishEvent(listener));
			case AFTER_COMMIT -> outer.executeWithoutResult((status) -> TransactionSynchronizationManager
				.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCommit() {
						listener.run();
					}

				}));
		}
	}

	private void phases(TransactionStatus outer) {
		steps(this.program.before(), outer, false);
		this.earlierRivals = this.program.has(Entry.WITH, Entry.LEADER, Entry.SENDER) ? "" : this.rivals;
		if (this.entry != null) {
			if (this.program.has(Start.OVERTAKEN)) {
				this.instance.get(JournalApplication.Controls.class).afterGrant.set(() -> {
					fault(Step.LOSE);
					this.overtaken = contend(false);
				});
			}
			this.entry.call(Journal.declaresTransaction(this.program) ? this::section : (none) -> declaredSection());
		}
		else {
			if (Journal.hasImplicitTransaction(this.program) && this.program.has(Outer.AFTER_COMMIT, Outer.LISTENER)
					&& (Journal.locksInTransaction(this.program) || !this.program.has(Start.BUSY))) {
				// The implicit transaction would wait for the earlier writes of the
				// listener
				new JdbcTemplate(this.instance.get(DataSource.class))
					.execute(this.program.has(Setup.NO_AUTO_COMMIT) ? "ROLLBACK" : "COMMIT");
			}
			if (!this.program.has(Start.BUSY, Start.SKIPPED)) {
				unlockedSection();
			}
		}
		// In a listener, Spring clears this state after any transaction
		this.trace.add(this.program.has(Outer.LISTENER) ? "" : state());
		steps(this.program.after(), outer, false);
	}

	private void unlockedSection() {
		if (!Journal.hasImplicitTransaction(this.program)) {
			declaredSection();
			return;
		}
		boolean declared = Journal.declaresTransaction(this.program);
		Propagation propagation = (declared && this.program.has(Own.NESTED)) ? Propagation.NESTED
				: Propagation.REQUIRED;
		if (this.program.has(Outer.AFTER_COMMIT, Outer.LISTENER)) {
			propagation = Propagation.REQUIRES_NEW;
		}
		if (declared) {
			transaction(propagation).executeWithoutResult(this::section);
		}
		else {
			this.instance.transaction(propagation).executeWithoutResult((status) -> declaredSection());
		}
	}

	private void declaredSection() {
		if (this.program.has(Own.UNDECLARED)) {
			section(null);
		}
		else {
			transaction(Propagation.valueOf(this.program.get(Own.class).name())).executeWithoutResult(this::section);
		}
	}

	private void section(TransactionStatus own) {
		this.entered = true;
		this.trace.add(state());
		steps(this.program.under(), own, true);
	}

	private void steps(List<Step> steps, TransactionStatus status, boolean locked) {
		JournalRows rows = this.instance.rows(this.program.get(Access.class));
		this.seen = null;
		for (Step step : steps) {
			String next = String.valueOf(this.letter++);
			switch (step) {
				case READ -> {
					this.seen = read(rows);
					(locked ? this.lockedReads : this.trace).add(this.seen);
				}
				case WRITE -> transaction(Propagation.REQUIRED).executeWithoutResult((joined) -> append(rows, next));
				case STATEMENT -> append(rows, next);
				case WRITE_NEW ->
					transaction(Propagation.REQUIRES_NEW).executeWithoutResult((inner) -> rows.append(2, next));
				case WRITE_REDIS -> this.instance.appendToRedis(next, this.entry != null);
				case WRITE_SECOND -> this.instance.appendToSecond(next);
				case THROW -> throw new ArithmeticException("thrown by the program");
				case ROLLBACK_ONLY -> Optional.ofNullable(status).ifPresent(TransactionStatus::setRollbackOnly);
				case OTHER_LOCK -> lock(LockRequest.of("other").withWaitTime(Duration.ofMinutes(1)));
				case SAME_LOCK -> lock(JournalEntry.request(this.program));
				case LOSE, REVOKE, RIVAL, RIVAL_NEW -> fault(step);
			}
		}
	}

	private void append(JournalRows rows, String next) {
		this.seen = ((this.seen != null) ? this.seen : read(rows)) + next;
		rows.write(1, this.seen);
		this.lastWrite = next;
	}

	private String read(JournalRows rows) {
		String letters = rows.read(1);
		this.missedOwnWrite |= !letters.contains(this.lastWrite);
		return letters;
	}

	private void lock(LockRequest request) {
		if (this.entry != null) {
			this.instance.locks().execute(request, (lease) -> true);
		}
	}

	private void fault(Step step) {
		if (this.entry == null) {
			return;
		}
		if (step == Step.REVOKE) {
			this.instance.locks()
				.locks()
				.stream()
				.filter((lock) -> lock.owner() != null)
				.forEach((lock) -> this.instance.locks().revoke(Journal.KEY, lock.owner(), "revoked by the program"));
		}
		if (step == Step.REVOKE || step == Step.LOSE) {
			this.rival.evict(this.program.get(Backend.class));
		}
		else {
			contend(step == Step.RIVAL_NEW);
		}
	}

	private boolean contend(boolean inner) {
		String digit = String.valueOf(this.rivals.length());
		boolean committed = this.rival.append(digit, inner);
		this.rivals += committed ? digit : "";
		return committed;
	}

	private TransactionTemplate transaction(Propagation propagation) {
		TransactionTemplate transaction = this.instance.transaction(propagation);
		transaction.setIsolationLevelName("ISOLATION_" + this.program.get(Level.class));
		return transaction;
	}

	private static String state() {
		return "%s/%s/%s".formatted(TransactionSynchronizationManager.isActualTransactionActive(),
				TransactionSynchronizationManager.isCurrentTransactionReadOnly(),
				TransactionSynchronizationManager.getCurrentTransactionIsolationLevel());
	}

	String outcome() {
		return (this.failure != null) ? this.failure.getClass().getSimpleName() : "returned";
	}

	@Override
	public String toString() {
		return "%s, stored %s, read %s, traced %s".formatted(outcome(), this.journals, this.lockedReads, this.trace);
	}

}
