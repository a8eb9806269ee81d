package org.lockspring.laws;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Session;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.LockRun;
import org.lockspring.core.LockCallback;
import org.lockspring.core.LockOperations;
import org.lockspring.laws.RequestHandlers.Work;
import org.lockspring.laws.RequestModel.Profile;
import org.lockspring.laws.RequestModel.ProfileService;
import org.lockspring.laws.RequestModel.Profiles;
import org.lockspring.laws.RequestModel.Remark;
import org.lockspring.laws.RequestPrograms.Access;
import org.lockspring.laws.RequestPrograms.Answer;
import org.lockspring.laws.RequestPrograms.Caller;
import org.lockspring.laws.RequestPrograms.Declaration;
import org.lockspring.laws.RequestPrograms.Ending;
import org.lockspring.laws.RequestPrograms.Entrance;
import org.lockspring.laws.RequestPrograms.Reaction;
import org.lockspring.laws.RequestPrograms.Step;
import org.lockspring.once.LockRuns;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** Runs one request on fresh data, and records what it sees and stores. */
final class RequestRun {

	private final RequestApplication application;

	private final Program<Step> program;

	private final RequestHandlers handlers;

	private final String key = UUID.randomUUID().toString();

	private final LockRequest lock = LockRequest.of("request:" + this.key).withMode(LockMode.CORRECTNESS);

	private final List<Object> seen = new ArrayList<>();

	private Profile form;

	private Remark remark;

	private int value;

	RequestRun(RequestApplication application, Program<Step> program) {
		this.application = application;
		this.program = program;
		this.handlers = application.handlers(program.get(Declaration.class).name());
		application.reset();
	}

	List<Object> withLock() {
		Supplier<List<Object>> request = () -> request(() -> callLocked(() -> body(this.program.under())));
		return switch (this.program.get(Answer.class)) {
			case GRANTED -> request.get();
			case BUSY -> this.application.whileHeld(this.lock, request);
			case RETRIED -> this.application.withConflict(request);
			case DONE -> {
				attempt(() -> callLocked(() -> {
				}));
				yield request.get();
			}
		};
	}

	private void callLocked(Work work) throws IOException {
		boolean skip = this.program.has(Reaction.SKIP);
		Handler handler = switch (this.program.get(Entrance.class)) {
			case ANNOTATION -> skip ? this.handlers::lockedOrSkip : this.handlers::locked;
			case TWO_LOCKS -> skip ? this.handlers::twoLocksOrSkip : this.handlers::twoLocks;
			case ONCE, ONCE_WITH_LEASE -> skip ? this.handlers::onceOrSkip : this.handlers::once;
			case TEMPLATE -> (name, body) -> callTemplate(body, skip);
		};
		handler.call(this.key, work);
	}

	private void callTemplate(Work work, boolean skip) throws IOException {
		LockCallback<Boolean, IOException> callback = (lease) -> {
			work.run();
			return true;
		};
		if (skip) {
			bean(LockOperations.class).tryExecute(this.lock, callback);
		}
		else {
			bean(LockOperations.class).execute(this.lock, callback);
		}
	}

	boolean isRememberedAsDone() {
		return bean(LockRuns.class).findLast(this.lock.key())
			.filter((run) -> run.outcome() == LockRun.Outcome.COMMITTED)
			.isPresent();
	}

	List<Object> withoutLock() {
		return request(() -> {
			if (this.program.has(Answer.GRANTED, Answer.RETRIED)) {
				callUnlocked();
			}
			else if (this.program.has(Reaction.FAIL)) {
				this.seen.add(this.program.has(Answer.BUSY) ? "LockNotAcquiredException" : "WorkAlreadyDoneException");
			}
		});
	}

	/**
	 * Call the method with the documented transaction. An open-in-view persistence
	 * context takes part in an implicit one only from the first step that writes
	 * entities, or if it is rolled back.
	 */
	private void callUnlocked() throws IOException {
		List<Step> steps = new ArrayList<>(this.program.under());
		boolean implicit = this.program.has(Declaration.IMPLICIT);
		boolean rollsBack = this.program.has(Ending.THROW) || (this.program.has(Ending.THROW_CHECKED)
				&& this.program.has(Entrance.ONCE, Entrance.ONCE_WITH_LEASE));
		if (implicit && this.program.has(Access.OPEN_IN_VIEW) && this.program.has(Caller.PLAIN)) {
			if (!rollsBack && steps.stream().allMatch(Step::leavesEntities)) {
				body(steps);
				return;
			}
			List<Step> early = steps.stream()
				.takeWhile((step) -> step.leavesEntities() || step == Step.CHANGE_BEFORE_COMMIT)
				.filter((step) -> step.leavesEntities() && step != Step.INSERT)
				.toList();
			early.forEach(this::step);
			early.forEach(steps::remove);
		}
		// A savepoint reports a caught failure before 'once' sees the exception
		boolean reported = this.program.has(Access.JDBC) && this.program.has(Declaration.NESTED)
				&& this.program.has(Step.CATCH_ROLLBACK);
		(implicit ? this.application.handlers("REQUIRED") : this.handlers).unlocked(this.key, () -> {
			if (rollsBack && !reported) {
				TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
			}
			body(steps);
		});
	}

	private List<Object> request(Work call) {
		EntityManager view = this.program.has(Access.OPEN_IN_VIEW)
				? bean(EntityManagerFactory.class).createEntityManager() : null;
		EntityManagerHolder holder = new EntityManagerHolder(view);
		if (view != null) {
			TransactionSynchronizationManager.bindResource(bean(EntityManagerFactory.class), holder);
		}
		try (view) {
			if (this.program.has(Caller.OUTER)) {
				attempt(() -> bean(TransactionTemplate.class).executeWithoutResult((status) -> steps(call)));
			}
			else {
				steps(call);
			}
			if (view != null) {
				this.seen.add(view.contains(this.form) ? "managed" : "detached");
				this.seen.add(view.unwrap(Session.class).getHibernateFlushMode());
			}
		}
		finally {
			if (view != null) {
				assertThat(TransactionSynchronizationManager.unbindResource(bean(EntityManagerFactory.class)))
					.isSameAs(holder);
			}
		}
		this.seen.addAll(this.application.rows());
		return this.seen;
	}

	private void steps(Work call) {
		if (!this.program.has(Access.JDBC)) {
			this.form = bean(Profiles.class).findById(1).orElseThrow();
		}
		attempt(() -> this.program.before().forEach(this::step));
		attempt(call);
		attempt(() -> this.program.after().forEach(this::step));
	}

	private void attempt(Work work) {
		try {
			work.run();
		}
		catch (IOException | RuntimeException ex) {
			this.seen.add(ex.getClass().getSimpleName());
		}
	}

	private void body(List<Step> steps) throws IOException {
		steps.forEach(this::step);
		if (this.program.has(Ending.ROLL_BACK_SQL_ERROR)) {
			attempt(() -> bean(JdbcTemplate.class).execute("DELETE FROM missing_table"));
			step(Step.ROLLBACK_ONLY);
		}
		if (this.program.has(Ending.THROW)) {
			throw new IllegalArgumentException("Rejected");
		}
		if (this.program.has(Ending.THROW_CHECKED)) {
			throw new IOException("Rejected");
		}
	}

	private void step(Step step) {
		switch (step) {
			case BIND -> this.form.score++;
			case BIND_EMBEDDED -> this.form.address.zip++;
			case ADD_TAG -> this.form.tags.add(++this.value);
			case ADD_REMARK -> {
				this.remark = new Remark();
				this.remark.profile = this.form;
				this.form.remarks.add(this.remark);
			}
			case EDIT_REMARK -> editedRemark().stars++;
			case LOAD_AND_CHANGE -> bean(Profiles.class).findById(2).orElseThrow().score++;
			case QUERY -> this.seen.add(bean(Profiles.class).countByScoreGreaterThan(0));
			case FIND_ALL -> this.seen.add(bean(Profiles.class).findAll().size());
			case READ_ONLY_SERVICE -> this.seen.add(bean(ProfileService.class).read(bean(Profiles.class)::count));
			case READ_LAZY -> this.seen.add(this.form.remarks.size() + this.form.tags.size());
			case SAVE -> {
				bean(Profiles.class).save(this.form);
				this.remark = null; // a merge stores a copy
			}
			case WRITING_SERVICE -> bean(ProfileService.class).write();
			case WRITING_TEMPLATE -> bean(TransactionTemplate.class).executeWithoutResult((status) -> {
			});
			case MERGE -> entityManager().merge(this.form);
			case FLUSH -> entityManager().flush();
			case CHANGE_BEFORE_COMMIT ->
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void beforeCommit(boolean readOnly) {
						step(Step.BIND);
					}
				});
			case INSERT -> bean(JdbcTemplate.class).update("INSERT INTO request_log VALUES (?)", ++this.value);
			case ROLLBACK_ONLY -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
			case CATCH_ROLLBACK -> attempt(() -> bean(TransactionTemplate.class).executeWithoutResult((status) -> {
				throw new IllegalStateException("Failed");
			}));
		}
	}

	private Remark editedRemark() {
		return (this.remark != null) ? this.remark : entityManager().find(Remark.class, -1);
	}

	private EntityManager entityManager() {
		return SharedEntityManagerCreator.createSharedEntityManager(bean(EntityManagerFactory.class));
	}

	private <T> T bean(Class<T> type) {
		return this.application.bean(type);
	}

	private interface Handler {

		void call(String key, Work work) throws IOException;

	}

}
