package org.lockspring.laws;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Checks transparency for the transactions that the library begins: those of {@code once}
 * and of the {@code transaction} backend.
 */
final class RequestPrograms implements ProgramFamily<RequestPrograms.Step> {

	private final Database database;

	private final Map<String, RequestApplication> applications = new HashMap<>();

	RequestPrograms(Database database) {
		this.database = database;
	}

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return List.of(Access.class, Entrance.class, Answer.class, Reaction.class, Declaration.class, Caller.class,
				Ending.class);
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> all = Stream.of(Step.values())
			.filter((step) -> !settings.contains(Access.JDBC) || !step.needsJpa())
			.toList();
		List<Step> outside = all.stream().filter((step) -> !step.isOnlyUnderLock()).toList();
		List<Step> form = outside.stream().filter(Step::isChange).toList();
		List<Step> before = new ArrayList<>(ProgramFamily.draw(random, 2, outside));
		if (!form.isEmpty()) {
			before.addAll(ProgramFamily.draw(random, 3, form));
		}
		Program<Step> program = new Program<>(settings, before, ProgramFamily.draw(random, 3, all),
				ProgramFamily.draw(random, 3, outside));
		// A form handler needs four settings at once, which chance alone rarely draws
		return (!form.isEmpty() && random.nextInt(3) == 0)
				? program.with(Access.OPEN_IN_VIEW).with(Declaration.IMPLICIT).with(Caller.PLAIN).with(Ending.RETURN)
				: program;
	}

	@Override
	public boolean isValid(Program<Step> program) {
		boolean runs = program.has(Answer.GRANTED, Answer.RETRIED);
		return (runs || program.has(Ending.RETURN))
				&& (!program.has(Answer.DONE) || program.has(Entrance.ONCE, Entrance.ONCE_WITH_LEASE))
				&& (!program.has(Entrance.TEMPLATE) || program.has(Declaration.IMPLICIT))
				// Without the lock, there is no transaction to mark
				&& !(program.has(Declaration.IMPLICIT) && program.has(Step.ROLLBACK_ONLY, Ending.ROLL_BACK_SQL_ERROR))
				// Only its caller can retry an outer transaction
				&& !(program.has(Caller.OUTER) && program.has(Answer.RETRIED))
				// Spring has no savepoints for JPA
				&& !(program.has(Caller.OUTER) && program.has(Declaration.NESTED) && !program.has(Access.JDBC));
	}

	@Override
	public Verdict check(Program<Step> program) {
		String backend = program.has(Entrance.ONCE_WITH_LEASE) ? "jdbc" : "transaction";
		boolean jpa = !program.has(Access.JDBC);
		RequestApplication application = this.applications.computeIfAbsent(backend + jpa,
				(key) -> new RequestApplication(this.database, backend, jpa));
		List<Object> expected = new RequestRun(application, program).withoutLock();
		RequestRun locked = new RequestRun(application, program);
		List<Object> actual = locked.withLock();
		boolean fails = !program.has(Ending.RETURN) || program.has(Step.ROLLBACK_ONLY, Step.CATCH_ROLLBACK);
		if (fails && !program.has(Answer.DONE) && locked.isRememberedAsDone()) {
			return Verdict.violates("honest outcome", "work that was rolled back counts as done");
		}
		return actual.equals(expected) ? Verdict.holds(program.get(Answer.class).name().toLowerCase(Locale.ROOT))
				: Verdict.violates("transparency", actual + " instead of " + expected);
	}

	@Override
	public void close() {
		this.applications.values().forEach(RequestApplication::close);
	}

	@Override
	public String toString() {
		return "requests on " + this.database;
	}

	enum Access {

		OPEN_IN_VIEW, JPA, JDBC

	}

	/** All but the last use the {@code transaction} backend. */
	enum Entrance {

		ANNOTATION, TEMPLATE, TWO_LOCKS, ONCE, ONCE_WITH_LEASE

	}

	enum Answer {

		GRANTED, BUSY, RETRIED, DONE

	}

	enum Reaction {

		FAIL, SKIP

	}

	enum Declaration {

		IMPLICIT, REQUIRED, NESTED

	}

	enum Caller {

		PLAIN, OUTER

	}

	enum Ending {

		RETURN, THROW, THROW_CHECKED, ROLL_BACK_SQL_ERROR

	}

	enum Step {

		BIND, BIND_EMBEDDED, ADD_TAG, ADD_REMARK, EDIT_REMARK, LOAD_AND_CHANGE, QUERY, FIND_ALL, READ_ONLY_SERVICE,
		READ_LAZY, SAVE, WRITING_SERVICE, WRITING_TEMPLATE, MERGE, FLUSH, CHANGE_BEFORE_COMMIT, INSERT, ROLLBACK_ONLY,
		CATCH_ROLLBACK;

		boolean isChange() {
			return EnumSet.range(BIND, LOAD_AND_CHANGE).contains(this);
		}

		/** Return whether the step neither changes entities nor asks to store them. */
		boolean leavesEntities() {
			return this == INSERT || EnumSet.range(QUERY, READ_LAZY).contains(this);
		}

		boolean needsJpa() {
			return !EnumSet.of(WRITING_TEMPLATE, INSERT, ROLLBACK_ONLY, CATCH_ROLLBACK).contains(this);
		}

		boolean isOnlyUnderLock() {
			return EnumSet.of(MERGE, FLUSH, CHANGE_BEFORE_COMMIT, ROLLBACK_ONLY, CATCH_ROLLBACK).contains(this);
		}

	}

}
