package org.lockspring.laws;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

import org.hibernate.Session;
import org.lockspring.LockMode;
import org.lockspring.laws.EntityPrograms.Neighbor;
import org.lockspring.laws.EntityRun.Variant;
import org.lockspring.laws.MappingPrograms.Origin;
import org.lockspring.laws.MappingPrograms.Scope;
import org.lockspring.laws.MappingPrograms.Step;
import org.lockspring.mappings.Kind;
import org.lockspring.mappings.Sample;

/** One execution of a program of {@link MappingPrograms}, on a new row. */
final class MappingRun {

	static final AtomicLong ids = new AtomicLong();

	/** The caller's reads from the lock on, and the stored state at the end. */
	final List<String> results = new ArrayList<>();

	boolean entered;

	RuntimeException failure;

	private final long id = ids.incrementAndGet();

	private final long neighbor = ids.incrementAndGet();

	private final EntityApplication application;

	private final Program<Step> program;

	private final Kind kind;

	private final Variant variant;

	private int number = 10;

	MappingRun(EntityApplication application, Program<Step> program, Variant variant) {
		this.application = application;
		this.program = program;
		this.kind = program.get(Kind.class);
		this.variant = variant;
	}

	MappingRun run() {
		if (this.program.has(Neighbor.NEIGHBOR)) {
			inTransaction(() -> this.kind.instantiate().create(this.application.session(), this.neighbor));
		}
		if (this.program.has(Origin.FOUND)) {
			inTransaction(this::create);
		}
		try {
			if (this.program.has(Scope.OUTER)) {
				inTransaction(this::request);
			}
			else {
				this.application.inView(this::request);
			}
		}
		catch (RuntimeException ex) {
			this.failure = ex;
		}
		inTransaction(() -> this.results.add("stored " + describe()));
		return this;
	}

	private void request() {
		if (this.program.has(Neighbor.NEIGHBOR)) {
			inTransaction(() -> this.kind.instantiate().find(this.application.session(), this.neighbor).describe());
		}
		inTransaction(this.program.has(Origin.FOUND) ? this::describe : this::create);
		List<Step> before = this.program.before();
		if (this.variant == Variant.SERIAL) {
			int stored = before.lastIndexOf(Step.FLUSH) + 1;
			before.subList(0, stored).forEach(this::step);
			this.application.session().clear();
			before.stream().filter(Step::isRival).forEach(this::step);
			inTransaction(this::describe);
			before.stream().skip(stored).filter((step) -> !step.isRival()).forEach(this::step);
		}
		else {
			before.forEach(this::step);
		}
		lock(() -> {
			this.entered = true;
			this.program.under().forEach(this::step);
		});
		this.program.after().forEach(this::step);
		step(Step.FLUSH);
	}

	private void lock(Runnable body) {
		if (this.variant != Variant.LOCKED) {
			inTransaction(body);
		}
		else if (this.program.has(LockMode.EFFICIENCY)) {
			this.application.methods().efficiencyRequired(body);
		}
		else {
			this.application.methods().correctnessRequired(body);
		}
	}

	private void step(Step step) {
		Session session = this.application.session();
		switch (step) {
			case READ -> {
				String seen = describe();
				if (this.entered) {
					this.results.add(seen);
				}
			}
			case CHANGE -> change(session, ++this.number);
			case FLUSH -> inTransaction(session::flush);
			case LOCK -> {
				if (this.variant == Variant.LOCKED) {
					this.application.methods().unrelated();
				}
			}
			case DELETE -> this.results.add("deleted " + delete());
			case RIVAL_CHANGE -> rival(() -> find().store(this.application.session(), 500));
			case RIVAL_DELETE -> rival(this::delete);
		}
	}

	/** Before the lock, the new value must not depend on a read: no lock protects it. */
	private void change(Session session, int number) {
		Sample sample = find();
		if (sample != null) {
			sample.amount(session, this.entered ? sample.amount() + number : number);
		}
	}

	private boolean delete() {
		Sample sample = find();
		if (sample != null) {
			sample.delete(this.application.session());
		}
		return sample != null;
	}

	private void create() {
		this.kind.instantiate().create(this.application.session(), this.id);
		this.application.session().flush();
	}

	private String describe() {
		Sample sample = find();
		return (sample != null) ? sample.describe() : "nothing";
	}

	private Sample find() {
		return this.kind.instantiate().find(this.application.session(), this.id);
	}

	private void rival(Runnable work) {
		CompletableFuture.runAsync(() -> inTransaction(work), (task) -> new Thread(task).start()).join();
	}

	private void inTransaction(Runnable work) {
		this.application.methods().required(work);
	}

}
