package org.lockspring.laws;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.hibernate.jpa.SpecHints;
import org.lockspring.LockLostException;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.carts.Carts;
import org.lockspring.carts.Carts.Counted;
import org.lockspring.carts.Carts.Item;
import org.lockspring.carts.Carts.Row;
import org.lockspring.carts.Mapping;
import org.lockspring.laws.EntityApplication.Methods;
import org.lockspring.laws.EntityPrograms.Boundary;
import org.lockspring.laws.EntityPrograms.Entry;
import org.lockspring.laws.EntityPrograms.Level;
import org.lockspring.laws.EntityPrograms.Neighbor;
import org.lockspring.laws.EntityPrograms.Step;
import org.lockspring.laws.EntityPrograms.View;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One execution of a program of {@link EntityPrograms}, on fresh rows. */
final class EntityRun {

	enum Variant {

		LOCKED, UNLOCKED,

		/** Without a lock. The rivals run first, and the caller has nothing stale. */
		SERIAL

	}

	/** What the caller saw from the lock on, and the rows at the end. */
	final List<String> results = new ArrayList<>();

	/** What it saw before the lock, and the state of its persistence context. */
	final List<String> traces = new ArrayList<>();

	List<String> rows;

	boolean called;

	boolean entered;

	/** Whether the caller has changed a value that its entity no longer has. */
	boolean changedReplacedValue;

	RuntimeException failure;

	private final EntityApplication application;

	private final Methods methods;

	private final Program<Step> program;

	private final Mapping mapping;

	private final Variant variant;

	private Kept kept;

	private int number = 10;

	private int rivalNumber = 500;

	EntityRun(EntityApplication application, Program<Step> program, Variant variant) {
		this.application = application;
		this.methods = application.methods();
		this.program = program;
		this.mapping = program.get(Mapping.class);
		this.variant = variant;
	}

	EntityRun run() {
		this.application.reset(this.program.has(Neighbor.NEIGHBOR) ? Carts.NEIGHBOR : List.of());
		Carts.loads.set(0);
		try {
			if (this.program.has(View.OPEN_IN_VIEW)) {
				this.application.inView(this::request);
			}
			else {
				request();
			}
		}
		catch (RuntimeException ex) {
			this.failure = ex;
			this.results.add(ex.getClass().getSimpleName());
		}
		this.rows = this.application.rows();
		this.results.addAll(this.rows);
		return this;
	}

	private void request() {
		if (this.program.has(Boundary.OWN, Boundary.NONE)) {
			steps();
			step(Step.FLUSH);
		}
		else {
			this.methods.required(this::steps);
		}
	}

	private void steps() {
		before();
		if (this.program.has(Neighbor.NEIGHBOR) && this.application.session() != null) {
			this.mapping.loadNeighbor(this.application.session());
		}
		this.called = true;
		try {
			call(this.program.get(Boundary.class), () -> {
				this.entered = true;
				this.program.under().forEach(this::step);
				if (this.program.has(Step.REVOKE) && this.variant != Variant.LOCKED) {
					throw new LockLostException("In place of the refused commit");
				}
			});
		}
		catch (Thrown ex) {
			this.results.add("thrown");
		}
		Session session = this.application.session();
		if (session != null) {
			this.traces.add("%s, %d collections, %d loads, %s".formatted(session.getCacheMode(),
					session.getStatistics().getCollectionCount(), Carts.loads.get(),
					session.getProperties().get(SpecHints.HINT_SPEC_CACHE_RETRIEVE_MODE)));
		}
		this.program.after().forEach(this::step);
	}

	private void before() {
		List<Step> steps = this.program.before();
		if (this.variant != Variant.SERIAL || this.application.session() == null) {
			steps.forEach(this::step);
			return;
		}
		int stored = EntityPrograms.stored(steps);
		steps.subList(0, stored).forEach(this::step);
		this.application.session().clear();
		steps.stream().skip(stored).filter(Step::isRival).forEach(this::step);
		if (this.kept != null) {
			this.kept = null;
			act(Step.KEEP, 0);
		}
		steps.stream().skip(stored).filter((step) -> !step.isRival()).forEach(this::step);
	}

	private void call(Boundary boundary, Runnable body) {
		boolean annotated = this.program.has(Entry.ANNOTATION);
		Consumer<Runnable> method = switch (boundary) {
			case NONE ->
				annotated ? choose(Runnable::run, this.methods::efficiency, this.methods::correctness) : this::enter;
			case OWN, OUTER -> annotated ? transactionalMethod() : (inner) -> enter(() -> transaction().accept(inner));
			case REQUIRES_NEW -> (inner) -> call(Boundary.NONE, () -> this.methods.requiresNew(inner));
			case SUSPENDED -> (inner) -> this.methods.requiresNew(() -> call(Boundary.OWN, inner));
		};
		method.accept(body);
	}

	private void enter(Runnable body) {
		Consumer<Runnable> locked = (inner) -> this.application.lock(this.program.get(Entry.class),
				this.program.get(LockMode.class), inner);
		choose(Runnable::run, locked, locked).accept(body);
	}

	private Consumer<Runnable> transactionalMethod() {
		return choose(this.methods::required, this.methods::efficiencyRequired, this.methods::correctnessRequired);
	}

	private Consumer<Runnable> transaction() {
		return switch (this.program.get(Level.class)) {
			case READ_COMMITTED -> this.methods::required;
			case READ_UNCOMMITTED -> this.methods::readUncommitted;
			case REPEATABLE_READ -> this.methods::repeatableRead;
			case SERIALIZABLE -> this.methods::serializable;
		};
	}

	private Consumer<Runnable> choose(Consumer<Runnable> unlocked, Consumer<Runnable> efficiency,
			Consumer<Runnable> correctness) {
		if (this.variant != Variant.LOCKED) {
			return unlocked;
		}
		return this.program.has(LockMode.EFFICIENCY) ? efficiency : correctness;
	}

	private void step(Step step) {
		if (step.isRival()) {
			rival(step);
		}
		else if (step == Step.REVOKE) {
			this.application.revoke();
		}
		else if (step == Step.LOCK) {
			if (this.variant == Variant.LOCKED) {
				this.methods.unrelated();
			}
		}
		else if (step.stores() || step == Step.ROLLBACK_ONLY || this.application.session() == null) {
			// As a repository method does
			inTransaction(() -> act(step, ++this.number));
		}
		else {
			act(step, ++this.number);
		}
	}

	private void inTransaction(Runnable work) {
		if (TransactionSynchronizationManager.isActualTransactionActive()) {
			work.run();
		}
		else {
			this.methods.required(work);
		}
	}

	/** Let another thread call under the same key. A held lock must turn it away. */
	private void rival(Step step) {
		if (this.entered && this.variant != Variant.LOCKED) {
			return;
		}
		CompletableFuture.runAsync(() -> {
			try {
				transactionalMethod().accept(() -> act(step, ++this.rivalNumber));
			}
			catch (LockNotAcquiredException ex) {
				if (!this.entered) {
					throw ex;
				}
			}
		}, (task) -> new Thread(task).start()).join();
	}

	private void act(Step step, int number) {
		Session session = this.application.session();
		switch (step) {
			case THROW -> throw new Thrown();
			case ROLLBACK_ONLY -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
			case FLUSH -> session.flush();
			case QUERY -> {
				see(session.createSelectionQuery("from item order by id", Item.class).list());
				session.flush();
			}
			case BULK_UPDATE -> bulk(session, "update " + this.mapping.table() + " set amount = amount + 100");
			case BULK_DELETE, RIVAL_DELETE -> bulk(session, "delete from item where id = 2");
			case ADD_ONE_SIDED -> {
				Mapping.addOneSided(session, number);
				session.flush();
			}
			case SQL_INSERT -> {
				session.flush();
				this.application.jdbc().update(this.mapping.insertion().formatted(number));
			}
			case FIND_ITEM -> see(session.find(Item.class, 2L));
			case READ_ALL -> Stream.of(Mapping.values()).forEach((each) -> read(session, each));
			case CHANGE_KEPT, ADD_TO_KEPT -> useKept(session, step, number);
			default -> useAttribute(session, step, number);
		}
	}

	private void useAttribute(Session session, Step step, int number) {
		Row owner = this.mapping.owner(session);
		if (owner == null && step != Step.KEEP && step != Step.CHANGE) {
			return;
		}
		if (this.mapping == Mapping.READ_ONLY && !step.isRival()) {
			session.setReadOnly(this.mapping.first(session, owner), true);
		}
		switch (step) {
			case FIND -> {
				see(owner);
				this.traces.add("initialized " + Hibernate.isInitialized(this.mapping.value(owner)));
			}
			case READ -> read(session, this.mapping);
			case KEEP -> this.kept = new Kept(owner, this.mapping.value(owner), this.mapping.first(session, owner));
			case CHANGE, RIVAL_CHANGE -> change(this.mapping.first(session, owner), number);
			case CHANGE_OWNER, RIVAL_CHANGE_OWNER -> change(owner, number);
			case ADD, RIVAL_ADD -> {
				this.mapping.add(owner, this.mapping.value(owner), number);
				if (this.mapping == Mapping.MANY_TO_ONE) {
					// Otherwise, the order of loading decides if the item is an orphan
					session.persist(this.mapping.value(owner));
				}
			}
			case REMOVE, RIVAL_REMOVE -> this.mapping.remove(session, owner);
			default -> throw new AssertionError(step);
		}
	}

	private void useKept(Session session, Step step, int number) {
		if (this.kept == null
				|| !session.contains(Objects.requireNonNullElse(this.kept.owner(), this.kept.element()))) {
			return;
		}
		Object value = this.kept.value();
		if (step == Step.CHANGE_KEPT) {
			change(this.kept.element(), number);
			if (this.kept.element() instanceof Counted changed && !(changed instanceof Row)) {
				this.changedReplacedValue |= !changed.equals(this.mapping.first(session, this.kept.owner()));
			}
		}
		else if (value instanceof Collection || value instanceof Map) {
			see(this.mapping.print(value));
			this.mapping.add(this.kept.owner(), value, number);
		}
	}

	/** Before the lock, the new value must not depend on a read: no lock protects it. */
	private void change(Object target, int number) {
		if (target instanceof Counted counted) {
			counted.amount(this.entered ? counted.amount() + number : number);
		}
	}

	private void read(Session session, Mapping attribute) {
		Row owner = attribute.owner(session);
		see(attribute + " " + ((owner != null) ? owner + " " + attribute.print(attribute.value(owner)) : "deleted"));
	}

	private void see(Object value) {
		(this.entered ? this.results : this.traces).add(String.valueOf(value));
	}

	private static void bulk(Session session, String statement) {
		session.flush();
		session.createMutationQuery(statement).executeUpdate();
	}

	private record Kept(Row owner, Object value, Object element) {
	}

	private static final class Thrown extends RuntimeException {

	}

}
