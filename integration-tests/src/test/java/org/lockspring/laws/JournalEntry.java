package org.lockspring.laws;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;

import javax.sql.DataSource;

import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockRegistry;
import org.lockspring.core.SenderLocks;
import org.lockspring.laws.Journal.Entry;
import org.lockspring.laws.Journal.Level;
import org.lockspring.laws.Journal.Mode;
import org.lockspring.laws.Journal.Own;
import org.lockspring.laws.Journal.Start;
import org.lockspring.laws.Journal.Step;
import org.lockspring.testing.CheckedThread;
import org.lockspring.transaction.LockedTransactionTemplate;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The way in which a {@link Journal} program enters its lock, and the state that it
 * finds.
 */
final class JournalEntry implements AutoCloseable {

	private final Program<Step> program;

	private final JournalInstance instance;

	/** Acquired before the program begins. */
	private LockLease lease;

	private String header;

	private LockedTransactionTemplate template;

	private Runnable release = () -> {
	};

	JournalEntry(Program<Step> program, JournalInstance instance) {
		this.program = program;
		this.instance = instance;
		prepareMethod();
		if (program.has(Entry.LEADER)) {
			instance.lead();
		}
		else if (program.has(Entry.WITH, Entry.SENDER)) {
			this.lease = instance.locks().acquireDetached(request(program));
			this.header = FencingTokenHeader.of(List.of(this.lease));
			this.release = this.lease::close;
		}
		else if (program.has(Start.BUSY) || (program.has(Start.SKIPPED) && !program.has(Entry.ONCE))) {
			occupy();
		}
	}

	static LockRequest request(Program<Step> program) {
		return LockRequest.of(Journal.KEY).withMode(LockMode.valueOf(program.get(Mode.class).name()));
	}

	private void prepareMethod() {
		JournalApplication.Controls controls = this.instance.get(JournalApplication.Controls.class);
		DefaultTransactionAttribute declared = null;
		if (!this.program.has(Own.UNDECLARED)) {
			declared = new DefaultTransactionAttribute(Propagation.valueOf(this.program.get(Own.class).name()).value());
			declared.setIsolationLevelName("ISOLATION_" + this.program.get(Level.class));
		}
		controls.declared = declared;
		if (Journal.suspendsCaller(this.program)) {
			controls.suspending = declared;
		}
		if (this.program.has(Entry.LOCKED_TRANSACTION)) {
			this.template = new LockedTransactionTemplate(this.instance.locks(),
					this.instance.get(PlatformTransactionManager.class), declared);
		}
		// The fence learns from the first call of a method, and this is another method
		// now
		Object fence = this.instance.get(TransactionFence.class);
		Object planner = ReflectionTestUtils.getField(fence, "planner");
		((Map<?, ?>) ReflectionTestUtils.getField(planner, "sufficient")).clear();
		if (this.program.has(Entry.ONCE)) {
			this.instance.transaction(Propagation.REQUIRED)
				.executeWithoutResult((status) -> new JdbcTemplate(this.instance.get(DataSource.class))
					.update("DELETE FROM lock_run WHERE period = 'forever'"));
		}
		if (this.program.has(Entry.LATER_CALL, Entry.LATER_SUSPENDING, Entry.LOCKED_TRANSACTION)
				|| (this.program.has(Entry.ONCE) && this.program.has(Start.SKIPPED))) {
			Runnable first = () -> enter((status) -> {
			});
			if (this.program.has(Own.MANDATORY)) {
				this.instance.transaction(Propagation.REQUIRED).executeWithoutResult((status) -> first.run());
			}
			else {
				first.run();
			}
			this.instance.settle();
		}
	}

	private void occupy() {
		CompletableFuture<Boolean> held = new CompletableFuture<>();
		CompletableFuture<Boolean> done = new CompletableFuture<>();
		CheckedThread holder = new CheckedThread(() -> this.instance.locks()
			.execute(request(this.program), (acquired) -> held.complete(true) && done.join()));
		holder.start();
		assertThat(held).succeedsWithin(Duration.ofMinutes(1));
		this.release = () -> {
			done.complete(true);
			holder.assertSucceeds();
		};
	}

	/** Run a section, which receives the transaction that the entry point declares. */
	void call(Consumer<TransactionStatus> section) {
		try {
			enter(section);
		}
		catch (LockNotAcquiredException ex) {
			if (!this.program.has(Start.BUSY)) {
				throw ex;
			}
		}
	}

	private void enter(Consumer<TransactionStatus> body) {
		Runnable section = () -> body.accept(
				Journal.declaresTransaction(this.program) ? TransactionAspectSupport.currentTransactionStatus() : null);
		LockCallback<Boolean, RuntimeException> callback = (held) -> {
			section.run();
			return true;
		};
		switch (this.program.get(Entry.class)) {
			case FIRST_CALL, LATER_CALL, FIRST_SUSPENDING, LATER_SUSPENDING, ONCE -> method().accept(section);
			case WITH -> CurrentLock.with(this.lease, () -> callback.doWithLock(this.lease));
			case LEADER -> this.instance.get(JournalApplication.Leader.class).lead(section);
			case SENDER -> this.instance.get(SenderLocks.class).execute(this.header, Journal.KEY, callback);
			case REGISTRY -> withRegistry(section);
			case LOCKED_TRANSACTION -> this.template.execute(request(this.program), (status) -> {
				body.accept(status);
				return true;
			});
			case TEMPLATE -> {
				if (this.program.has(Start.SKIPPED)) {
					assertThat(this.instance.locks().tryExecute(request(this.program), callback)).isEmpty();
				}
				else {
					this.instance.locks().execute(request(this.program), callback);
				}
			}
		}
	}

	private void withRegistry(Runnable section) {
		Lock lock = this.instance.get(LockRegistry.class).obtain(request(this.program));
		if (lock.tryLock()) {
			try {
				section.run();
			}
			finally {
				lock.unlock();
			}
		}
	}

	private Consumer<Runnable> method() {
		JournalApplication.Service service = this.program.has(Own.UNDECLARED)
				? this.instance.get(JournalApplication.Plain.class)
				: this.instance.get(JournalApplication.Declaring.class);
		boolean correct = this.program.has(Mode.CORRECTNESS);
		if (this.program.has(Entry.ONCE)) {
			return service::correctOnce;
		}
		if (Journal.suspendsCaller(this.program)) {
			JournalApplication.Suspending suspending = this.instance.get(JournalApplication.Suspending.class);
			if (this.program.has(Start.SKIPPED)) {
				return correct ? suspending::correctOrSkip : suspending::efficientOrSkip;
			}
			return correct ? suspending::correct : suspending::efficient;
		}
		if (this.program.has(Start.SKIPPED)) {
			return correct ? service::correctOrSkip : service::efficientOrSkip;
		}
		return correct ? service::correct : service::efficient;
	}

	@Override
	public void close() {
		this.instance.get(JournalApplication.Controls.class).afterGrant.set(null);
		this.release.run();
		this.instance.settle();
	}

}
