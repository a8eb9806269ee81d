package org.lockspring.laws;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import jakarta.persistence.EntityManagerFactory;
import org.lockspring.CurrentLock;
import org.lockspring.LockLease;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Entry;
import org.lockspring.laws.Journal.Level;
import org.lockspring.laws.Journal.Outer;
import org.lockspring.laws.Journal.Own;
import org.lockspring.laws.Takeover.Loss;
import org.lockspring.laws.Takeover.Moment;
import org.lockspring.laws.Takeover.Step;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.ServletWebRequest;

/**
 * One run of the holder of a {@link Takeover} program. It is the transaction manager's
 * last listener, so nothing of the library runs between it and a commit.
 */
final class TakeoverRun implements TransactionExecutionListener {

	/** The journal of each kind of transaction. */
	static final int MAIN = 1, INNER = 2, MIDDLE = 3, THREAD = 4, FORKED = 5, CALLBACK = 6;

	RuntimeException failure;

	final List<RuntimeException> ignored = new ArrayList<>();

	List<String> journals;

	boolean leftTrace;

	volatile boolean stalledInTransaction;

	/** Whether the holder stalls while a callback may rely on another transaction. */
	volatile boolean exempt;

	private final Program<Step> program;

	private final JournalInstance instance;

	private final JournalRows rows;

	/** {@code null} in the run without a lock. */
	private final JournalEntry entry;

	/** {@code null} if the holder does not stall. */
	private final TakeoverSuccessor successor;

	private final Set<TransactionExecution> open = ConcurrentHashMap.newKeySet();

	private final AtomicBoolean stalls = new AtomicBoolean();

	private boolean catches;

	private boolean hasInnerCallback;

	private boolean forkHasClaim;

	private Runnable joinFork = () -> {
	};

	TakeoverRun(Program<Step> program, JournalInstance instance, JournalEntry entry, TakeoverSuccessor successor) {
		this.program = program;
		this.instance = instance;
		this.rows = instance.rows(program.get(Access.class));
		this.entry = entry;
		this.successor = successor;
	}

	TakeoverRun run(JournalRival rival) {
		rival.reset();
		ConfigurableTransactionManager manager = this.instance.get(ConfigurableTransactionManager.class);
		manager.addListener(this);
		try {
			inView(this::outer);
		}
		catch (RuntimeException ex) {
			this.failure = ex;
		}
		manager.getTransactionExecutionListeners().remove(this);
		if (this.successor != null) {
			this.successor.finish();
		}
		this.leftTrace = TransactionSynchronizationManager.isSynchronizationActive()
				|| !TransactionSynchronizationManager.getResourceMap().isEmpty() || !CurrentLock.leases().isEmpty();
		this.journals = rival.journals();
		return this;
	}

	private void inView(Runnable code) {
		if (!this.program.has(Access.OPEN_IN_VIEW)) {
			code.run();
			return;
		}
		OpenEntityManagerInViewInterceptor view = new OpenEntityManagerInViewInterceptor();
		view.setEntityManagerFactory(this.instance.get(EntityManagerFactory.class));
		ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
		view.preHandle(request);
		try {
			code.run();
		}
		finally {
			view.afterCompletion(request, null);
		}
	}

	private void outer() {
		switch (this.program.get(Outer.class)) {
			case OUTER -> in(Propagation.REQUIRED, this::call);
			case AFTER_COMMIT -> inCallback(this::call);
			default -> call();
		}
	}

	private void call() {
		if (this.entry != null) {
			this.entry.call(Journal.declaresTransaction(Takeover.frame(this.program)) ? (own) -> section()
					: (none) -> declaredSection());
		}
		else if (this.program.has(Entry.ONCE)) {
			in(this.program.has(Outer.OUTER) ? Propagation.REQUIRED : Propagation.REQUIRES_NEW, this::section);
		}
		else {
			declaredSection();
		}
	}

	private void declaredSection() {
		if (this.program.has(Own.UNDECLARED)) {
			section();
		}
		else {
			in(Propagation.valueOf(this.program.get(Own.class).name()), this::section);
		}
	}

	private void section() {
		char letter = 'a';
		try {
			for (Step step : this.program.under()) {
				attempt(step, String.valueOf(letter++));
			}
		}
		finally {
			this.joinFork.run();
		}
	}

	private void attempt(Step step, String letter) {
		try {
			step(step, letter);
		}
		catch (RuntimeException ex) {
			if (!this.catches || step == Step.THROW) {
				throw ex;
			}
			this.ignored.add(ex);
		}
	}

	private void step(Step step, String letter) {
		switch (step) {
			case WRITE -> in(Propagation.REQUIRED, () -> append(MAIN, letter));
			case WRITE_NEW -> in(Propagation.REQUIRES_NEW, () -> append(INNER, letter));
			case WRITE_DEEP -> in(Propagation.REQUIRES_NEW, () -> {
				step(Step.WRITE_NEW, letter);
				append(MIDDLE, letter);
			});
			case WRITE_NESTED -> in(Propagation.NESTED, () -> append(MAIN, letter));
			case UNDO_NESTED -> transaction(Propagation.NESTED).executeWithoutResult((status) -> {
				append(MAIN, letter);
				step(Step.WRITE_NEW, letter);
				status.setRollbackOnly();
			});
			case WRITE_THREAD -> join(onThread(() -> append(THREAD, letter)));
			case FORK -> fork(letter);
			case STREAM -> in(Propagation.REQUIRED,
					() -> busy().stream(List.of(Step.WRITE_NEW, Step.WRITE_THREAD), (next) -> step(next, letter)));
			case LONG_STATEMENT -> in(Propagation.REQUIRED, () -> {
				CompletableFuture<Void> thread = onThread(() -> append(THREAD, letter));
				try {
					busy().sleep();
				}
				finally {
					join(thread);
				}
			});
			case WRITE_CALLBACK -> {
				this.hasInnerCallback |= !this.open.isEmpty();
				inCallback(() -> lockAgain(() -> append(CALLBACK, letter)));
				// Only the transaction of another thread stays spared
				if (!this.forkHasClaim && this.successor != null && !this.successor.hasStarted()) {
					this.hasInnerCallback = false;
					this.exempt = false;
				}
			}
			case CATCH -> this.catches = true;
			case THROW -> throw new ArithmeticException("thrown by the program");
			case STALL -> {
				this.stalls.set(this.successor != null);
				reach(Moment.AT_ONCE);
			}
		}
	}

	private BusyConnection busy() {
		return new BusyConnection(new JdbcTemplate(this.instance.get(DataSource.class)));
	}

	private void append(int journal, String letter) {
		String letters = this.rows.read(journal);
		if (this.successor != null
				&& (journal == CALLBACK || (journal == MAIN && Takeover.joinsCompleted(this.program)))) {
			this.successor.meetsTrailingWrites = true;
		}
		reach(Moment.AT_READ);
		this.rows.write(journal, letters + letter);
		reach(Moment.AT_WRITE);
	}

	private void fork(String letter) {
		this.forkHasClaim = this.open.isEmpty();
		CompletableFuture<Boolean> written = new CompletableFuture<>();
		CompletableFuture<Boolean> joined = new CompletableFuture<>();
		CompletableFuture<Void> thread = onThread(() -> {
			append(FORKED, letter);
			written.complete(true);
			joined.join();
		});
		join(CompletableFuture.anyOf(written, thread));
		this.joinFork = () -> {
			joined.complete(true);
			join(thread);
		};
	}

	private CompletableFuture<Void> onThread(Runnable work) {
		Runnable task = () -> in(Propagation.REQUIRED, work);
		List<LockLease> leases = CurrentLock.leases();
		return CompletableFuture.runAsync((this.entry == null) ? task : () -> CurrentLock.with(leases.get(0), () -> {
			task.run();
			return true;
		}), new SimpleAsyncTaskExecutor());
	}

	private static void join(CompletableFuture<?> thread) {
		try {
			thread.orTimeout(2, TimeUnit.MINUTES).join();
		}
		catch (CompletionException ex) {
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : ex;
		}
	}

	private void lockAgain(Runnable work) {
		if (this.entry != null) {
			this.instance.get(JournalApplication.Plain.class).correct(work);
		}
		else {
			work.run();
		}
	}

	private void inCallback(Runnable work) {
		in(Propagation.REQUIRES_NEW,
				() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCommit() {
						work.run();
					}

				}));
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
	public void afterBegin(TransactionExecution transaction, Throwable beginFailure) {
		if (transaction.isNewTransaction()) {
			this.open.add(transaction);
		}
		reach(Moment.AT_BEGIN);
	}

	@Override
	public void beforeCommit(TransactionExecution transaction) {
		this.exempt |= this.hasInnerCallback && this.successor != null && !this.successor.hasStarted();
		reach(Moment.AT_END);
		this.open.remove(transaction);
	}

	@Override
	public void beforeRollback(TransactionExecution transaction) {
		beforeCommit(transaction);
	}

	private void reach(Moment moment) {
		if (!this.program.has(moment) || !this.stalls.getAndSet(false)) {
			return;
		}
		this.stalledInTransaction = !this.open.isEmpty();
		if (this.program.has(Loss.NOTICED)) {
			this.instance.locks()
				.locks()
				.stream()
				.filter((lock) -> lock.owner() != null)
				.forEach((lock) -> this.instance.locks().revoke(Journal.KEY, lock.owner(), "revoked by the program"));
		}
		this.successor.takeOver();
	}

	String outcome() {
		return (this.failure != null) ? this.failure.getClass().getSimpleName() : "returned";
	}

	@Override
	public String toString() {
		return "%s, stored %s, ignored %s".formatted((this.failure != null) ? this.failure : "returned", this.journals,
				this.ignored);
	}

}
