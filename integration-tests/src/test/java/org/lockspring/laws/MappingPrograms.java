package org.lockspring.laws;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockMode;
import org.lockspring.laws.EntityApplication.Methods;
import org.lockspring.laws.EntityPrograms.Backend;
import org.lockspring.laws.EntityPrograms.Neighbor;
import org.lockspring.laws.EntityRun.Variant;
import org.lockspring.mappings.Kind;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.persistence.autoconfigure.EntityScan;
import org.springframework.context.annotation.Import;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Programs that use one entity with an unusual mapping. Without a rival, the oracle is
 * the same program without locks. With rivals, it is the calls in sequence, except for an
 * entity that the lock must leave alone.
 */
final class MappingPrograms implements ProgramFamily<MappingPrograms.Step> {

	/** How the entity has come into the persistence context. */
	enum Origin {

		FOUND, PERSISTED

	}

	enum Scope {

		OPEN_IN_VIEW, OUTER

	}

	enum Step {

		READ, CHANGE, FLUSH, LOCK, DELETE, RIVAL_CHANGE, RIVAL_DELETE;

		boolean isRival() {
			return this == RIVAL_CHANGE || this == RIVAL_DELETE;
		}

	}

	private final Map<Kind, EntityApplication> applications = new EnumMap<>(Kind.class);

	private final Database database;

	MappingPrograms(Database database) {
		this.database = database;
	}

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return List.of(Kind.class, Origin.class, Scope.class, LockMode.class, Neighbor.class);
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> own = List.of(Step.READ, Step.CHANGE, Step.CHANGE, Step.FLUSH, Step.LOCK);
		List<Step> before = new ArrayList<>(ProgramFamily.draw(random, 3, own));
		before.addAll(ProgramFamily.draw(random, 1, List.of(Step.RIVAL_CHANGE, Step.RIVAL_CHANGE, Step.RIVAL_DELETE)));
		List<Step> under = new ArrayList<>(ProgramFamily.draw(random, 3, own));
		under.addAll(ProgramFamily.draw(random, 1, List.of(Step.READ, Step.DELETE)));
		return new Program<>(settings, before, under, ProgramFamily.draw(random, 2, own));
	}

	@Override
	public boolean isValid(Program<Step> program) {
		// A write to the deleted row would fail without a lock as well
		if (program.has(Kind.UNREADABLE) && program.has(Step.RIVAL_DELETE)) {
			return false;
		}
		// The rival would wait for the rows that the caller has written, or not see them
		boolean inserts = program.has(Kind.BACK_REFERENCE) && program.before().contains(Step.CHANGE);
		return !hasRival(program) || !program.has(Scope.OUTER)
				|| !(inserts || program.has(Origin.PERSISTED) || program.before().contains(Step.FLUSH));
	}

	private static boolean hasRival(Program<Step> program) {
		return program.has(Step.RIVAL_CHANGE, Step.RIVAL_DELETE);
	}

	@Override
	public Verdict check(Program<Step> program) {
		MappingRun locked = run(program, Variant.LOCKED);
		if (mayUpdateUnverified(program) && locked.failure instanceof InvalidLockDefinitionException refusal
				&& refusal.getMessage().contains("lock.intended.unverified-entity")) {
			return Verdict.holds("refused: unverified entity");
		}
		if (!hasRival(program)) {
			return compare(locked, run(program, Variant.UNLOCKED), "transparent", "law 1");
		}
		if (program.has(Kind.CUSTOM_LOADER, Kind.UNREADABLE, Kind.INTERCEPTOR, Kind.LOAD_LISTENER)
				&& program.has(Step.RIVAL_CHANGE)) {
			return compare(locked, run(program, Variant.UNLOCKED), "left alone", "rule 3");
		}
		// Hibernate takes what the getter returns for a change
		boolean mayConflict = hasPendingChange(program) || (program.has(Kind.ACCESSORS) && program.has(Scope.OUTER))
				|| (program.has(Kind.MAPPED_DELETION) && program.has(Step.RIVAL_DELETE));
		if (mayConflict && !locked.entered && isRefused(locked)) {
			return Verdict.holds("refused");
		}
		return compare(locked, run(program, Variant.SERIAL), "serial", "law 2");
	}

	/** Return whether the lock cannot refresh an entity that is changed. */
	private static boolean mayUpdateUnverified(Program<Step> program) {
		boolean incomparable = program.has(Kind.UNREADABLE, Kind.BLOB);
		boolean leftAlone = program.has(Kind.CUSTOM_LOADER, Kind.INTERCEPTOR, Kind.LOAD_LISTENER)
				&& program.has(Step.RIVAL_CHANGE);
		return program.has(Step.CHANGE) && (incomparable || leftAlone);
	}

	private static boolean isRefused(MappingRun run) {
		return run.failure instanceof OptimisticLockingFailureException;
	}

	private static boolean hasPendingChange(Program<Step> program) {
		return program.before().lastIndexOf(Step.CHANGE) > program.before().lastIndexOf(Step.FLUSH);
	}

	private static Verdict compare(MappingRun locked, MappingRun oracle, String verdict, String law) {
		if (oracle.failure != null) {
			throw new IllegalStateException("The program fails without a lock", oracle.failure);
		}
		return (locked.failure == null && locked.results.equals(oracle.results)) ? Verdict.holds(verdict) : Verdict
			.violates(law, "%s instead of %s, %s".formatted(locked.results, oracle.results, locked.failure));
	}

	private MappingRun run(Program<Step> program, Variant variant) {
		return new MappingRun(application(program.get(Kind.class)), program, variant).run();
	}

	/**
	 * An interceptor or a listener affects all entities, so it needs its own application.
	 */
	EntityApplication application(Kind kind) {
		boolean own = kind == Kind.INTERCEPTOR || kind == Kind.LOAD_LISTENER;
		return this.applications.computeIfAbsent(own ? kind : Kind.CONVERTED_RECORD, this::start);
	}

	private EntityApplication start(Kind kind) {
		List<String> properties = new ArrayList<>();
		if (kind == Kind.INTERCEPTOR) {
			properties
				.add("spring.jpa.properties.hibernate.session_factory.interceptor=" + Kind.Decoder.class.getName());
		}
		EntityApplication application = EntityApplication.start(Beans.class, this.database, Backend.JDBC,
				properties.toArray(String[]::new));
		application.jdbc().execute(Kind.UNMAPPED_COLUMN);
		if (kind == Kind.LOAD_LISTENER) {
			Kind.addListener(application.factory());
		}
		return application;
	}

	@Override
	public void close() {
		this.applications.values().forEach(EntityApplication::close);
	}

	@Override
	public String toString() {
		return "mappings on " + this.database;
	}

	@EnableAutoConfiguration
	@EntityScan(basePackageClasses = Kind.class)
	@Import(Methods.class)
	static class Beans {

	}

}
