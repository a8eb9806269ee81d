package org.lockspring.laws;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

import jakarta.persistence.EntityNotFoundException;
import jakarta.persistence.OptimisticLockException;
import org.lockspring.LockMode;
import org.lockspring.carts.Mapping;
import org.lockspring.internal.report.Risk;
import org.lockspring.laws.EntityRun.Variant;

import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Programs that use JPA entities before, under and after a lock. Without a rival, the
 * oracle is the same program without locks. With rivals, it is the calls in sequence.
 * <p>
 * A caller can make its own persistence context stale, for example with a bulk statement.
 * No comparison can tell that from a rival's write, so the lock refreshes it. Such
 * programs are counted as limits if they differ from the program without locks.
 */
final class EntityPrograms implements ProgramFamily<EntityPrograms.Step> {

	enum Backend {

		DISABLED, REDIS, JDBC, TRANSACTION

	}

	enum View {

		OPEN_IN_VIEW, NO_VIEW

	}

	enum Boundary {

		OWN, NONE, OUTER,

		/** The locked method suspends an outer transaction. */
		REQUIRES_NEW,

		/** An outer transaction is already suspended when the lock is acquired. */
		SUSPENDED

	}

	enum Entry {

		ANNOTATION, TEMPLATE, REGISTRY, WITH, SENDER

	}

	/** The isolation level of the transaction that begins under the lock. */
	enum Level {

		READ_COMMITTED, READ_UNCOMMITTED, REPEATABLE_READ, SERIALIZABLE

	}

	/** With another loaded owner, the lock reads the collections in a batch. */
	enum Neighbor {

		ALONE, NEIGHBOR

	}

	enum Step {

		FIND, FIND_ITEM, READ, READ_ALL, KEEP, CHANGE, CHANGE_OWNER, CHANGE_KEPT, ADD, ADD_TO_KEPT, REMOVE, FLUSH,
		QUERY, BULK_UPDATE, BULK_DELETE, ADD_ONE_SIDED, SQL_INSERT, LOCK, THROW, ROLLBACK_ONLY, REVOKE, RIVAL_CHANGE,
		RIVAL_CHANGE_OWNER, RIVAL_ADD, RIVAL_REMOVE, RIVAL_DELETE;

		boolean isRival() {
			return name().startsWith("RIVAL");
		}

		boolean changes() {
			return Set.of(CHANGE, CHANGE_OWNER, CHANGE_KEPT, ADD, ADD_TO_KEPT, REMOVE).contains(this);
		}

		boolean stores() {
			return this == FLUSH || this == QUERY || bypassesContext();
		}

		boolean bypassesContext() {
			return this == BULK_UPDATE || this == BULK_DELETE || this == ADD_ONE_SIDED || this == SQL_INSERT;
		}

	}

	private static final List<Step> RIVALS = Stream.of(Step.values()).filter(Step::isRival).toList();

	private static final List<Step> OWN_STEPS = Stream
		.concat(Stream.of(Step.values()).filter((step) -> !step.isRival() && step != Step.REVOKE),
				Stream.of(Step.READ, Step.READ, Step.KEEP, Step.KEEP, Step.CHANGE, Step.ADD, Step.FLUSH))
		.toList();

	private static final List<Step> SETUP = OWN_STEPS.stream()
		.filter((step) -> step != Step.THROW && step != Step.ROLLBACK_ONLY)
		.toList();

	private final Map<Backend, EntityApplication> applications = new EnumMap<>(Backend.class);

	private final Database database;

	EntityPrograms(Database database) {
		this.database = database;
	}

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return List.of(Mapping.class, View.class, Boundary.class, LockMode.class, Backend.class, Entry.class,
				Level.class, Neighbor.class);
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> before = new ArrayList<>(ProgramFamily.draw(random, 5, SETUP));
		before.addAll(ProgramFamily.draw(random, 3, RIVALS));
		before.addAll(ProgramFamily.draw(random, 1, SETUP));
		List<Step> under = new ArrayList<>(ProgramFamily.draw(random, 4, OWN_STEPS));
		if (random.nextInt(4) == 0) {
			before.add(0, Step.KEEP);
			under.add(0, random.nextBoolean() ? Step.CHANGE_KEPT : Step.ADD_TO_KEPT);
		}
		if (random.nextInt(20) == 0) {
			under.add(random.nextInt(under.size() + 1), Step.RIVAL_CHANGE_OWNER);
		}
		if (random.nextInt(4) == 0) {
			under.add(random.nextInt(under.size() + 1), Step.REVOKE);
		}
		Program<Step> program = new Program<>(settings, before, under, ProgramFamily.draw(random, 2, OWN_STEPS));
		return choosesLevel(program) ? program : program.with(Level.READ_COMMITTED);
	}

	private static boolean choosesLevel(Program<Step> program) {
		return program.has(Boundary.OWN) && !program.has(Entry.ANNOTATION);
	}

	/**
	 * Return whether the entry point exists for this lock, and a lost lease would fail
	 * one whole transaction.
	 */
	private static boolean isOffered(Program<Step> program) {
		boolean correctness = program.has(LockMode.CORRECTNESS);
		if (correctness && program.has(Backend.TRANSACTION)
				&& program.has(Entry.REGISTRY, Entry.WITH, Entry.SENDER, Entry.TEMPLATE, Step.REVOKE)) {
			return false;
		}
		if (program.has(Step.REVOKE) && (program.has(Backend.DISABLED, Entry.SENDER, Boundary.NONE, Boundary.OUTER,
				Step.THROW, Step.ROLLBACK_ONLY) || program.under().contains(Step.RIVAL_CHANGE_OWNER))) {
			return false;
		}
		return correctness || !program.has(Entry.SENDER, Step.REVOKE);
	}

	@Override
	public boolean isValid(Program<Step> program) {
		if (!isOffered(program) || !(choosesLevel(program) || program.has(Level.READ_COMMITTED))) {
			return false;
		}
		if (program.has(Backend.TRANSACTION) && program.has(LockMode.CORRECTNESS)
				&& program.has(Boundary.NONE, Boundary.REQUIRES_NEW)) {
			return false;
		}
		// The inner transaction would wait for the row locks of the suspended one
		if (suspends(program) && stored(program.before()) > 0) {
			return false;
		}
		return !hasRival(program) || hasSerialOrder(program);
	}

	/**
	 * Return whether law 2 applies: once data is stale, the caller stores nothing before
	 * it has the lock, and decides nothing from it.
	 */
	private static boolean hasSerialOrder(Program<Step> program) {
		List<Step> before = program.before();
		List<Step> stored = before.subList(0, stored(before));
		if (stored.stream()
			.limit(Math.max(0, stored.size() - 1))
			.anyMatch((step) -> step.isRival() || step.bypassesContext())
				|| Stream.concat(program.under().stream(), program.after().stream()).anyMatch(Step::bypassesContext)) {
			return false;
		}
		// The rival would wait for the row locks of the caller
		if (hasRival(program) && program.has(Boundary.OUTER) && !stored.isEmpty()) {
			return false;
		}
		// The oracle clears the persistence context, which drops a change that is never
		// stored
		if (program.has(Mapping.IMMUTABLE) && (stored.contains(Step.CHANGE) || stored.contains(Step.CHANGE_KEPT))) {
			return false;
		}
		// The outer transaction is not under the lock
		if (suspends(program) && (before.stream().anyMatch(Step::changes) || !program.after().isEmpty())) {
			return false;
		}
		// Which value these steps find is a read from before the lock
		int removal = before.indexOf(Step.REMOVE);
		return (removal < 0
				|| before.stream().skip(removal + 1L).noneMatch((step) -> step == Step.REMOVE || step == Step.CHANGE))
				&& !(program.has(Step.CHANGE_KEPT) && before.contains(Step.KEEP)
						&& (removal >= 0 || before.contains(Step.ADD)));
	}

	/** Return the number of steps up to and including the last one that stores. */
	static int stored(List<Step> steps) {
		return steps.stream().map(Step::stores).toList().lastIndexOf(true) + 1;
	}

	private static boolean hasRival(Program<Step> program) {
		return program.before().stream().anyMatch(Step::isRival);
	}

	private static boolean suspends(Program<Step> program) {
		return program.has(Boundary.REQUIRES_NEW, Boundary.SUSPENDED);
	}

	EntityApplication application(Backend backend) {
		return this.applications.computeIfAbsent(backend, (key) -> EntityApplication.start(this.database, key));
	}

	private EntityRun run(Program<Step> program, Variant variant) {
		return new EntityRun(application(program.get(Backend.class)), program, variant).run();
	}

	@Override
	public Verdict check(Program<Step> program) {
		Refusals refusals = new Refusals(application(program.get(Backend.class)).context());
		// Without a transaction, the request flushes such a change after the release
		boolean leavesChange = program.has(View.OPEN_IN_VIEW) && program.has(Boundary.NONE)
				&& program.under().stream().anyMatch(Step::changes);
		Verdict verdict = refusals.check(leavesChange ? Set.of(Risk.UNWRITTEN_ENTITY) : Set.of(), () -> judge(program));
		return (leavesChange && refusals.include(Risk.UNWRITTEN_ENTITY)) ? Verdict.holds("refused after the release")
				: verdict;
	}

	private Verdict judge(Program<Step> program) {
		EntityRun locked = run(program, Variant.LOCKED);
		if (hasRival(program)) {
			return checkSerial(program, locked, "", "law 2");
		}
		EntityRun unlocked = run(program, Variant.UNLOCKED);
		if (locked.results.equals(unlocked.results) && locked.traces.equals(unlocked.traces)) {
			return Verdict.holds("transparent");
		}
		boolean failsWithoutChange = locked.failure instanceof OptimisticLockingFailureException
				&& !program.has(Stream.of(Step.values()).filter(Step::changes).toArray(Step[]::new));
		if (isStaleByItself(program) && !failsWithoutChange) {
			return hasSerialOrder(program) ? checkSerial(program, locked, "limit: own write, ", "law 1") : Verdict
				.holds("limit: own write, "
						+ ((locked.failure instanceof OptimisticLockingFailureException) ? "refused" : "no oracle"));
		}
		if (locked.results.equals(unlocked.results) && !changesReadOnly(program)) {
			return Verdict.violates("law 1, trace", difference(locked.traces, unlocked.traces));
		}
		return differs(program, "law 1", locked, unlocked);
	}

	private Verdict checkSerial(Program<Step> program, EntityRun locked, String prefix, String law) {
		if (!locked.called && locked.failure instanceof EntityNotFoundException && hasRival(program)) {
			return Verdict.holds("lazy load of a deleted row before the lock");
		}
		if (locked.failure instanceof OptimisticLockingFailureException
				|| locked.failure instanceof OptimisticLockException) {
			if (!locked.entered && program.before().stream().anyMatch(Step::changes)) {
				return Verdict.holds(prefix + "refused");
			}
			if (program.before().contains(Step.KEEP) && program.has(Step.CHANGE_KEPT)) {
				return Verdict.holds(prefix + "refused at flush");
			}
		}
		EntityRun serial = run(program, Variant.SERIAL);
		if (locked.results.equals(serial.results)) {
			return Verdict.holds(prefix + "serial");
		}
		// The callback would take a pending change for stored state
		if (isStaleByItself(program) && program.has(Step.BULK_UPDATE)
				&& program.before().stream().skip(stored(program.before())).anyMatch(Step::changes)
				&& withoutDerived(locked).equals(withoutDerived(serial))) {
			return Verdict.holds("limit: own write, no @PostLoad");
		}
		// Only a flush refuses the change. Until then, the entity does not show it
		if (locked.changedReplacedValue && program.has(Step.THROW, Step.ROLLBACK_ONLY, Step.REVOKE)
				&& locked.rows.equals(serial.rows)) {
			return Verdict.holds("limit: replaced value, never flushed");
		}
		return differs(program, law, locked, serial);
	}

	private static String withoutDerived(EntityRun run) {
		return run.results.toString().replaceAll("/\\d+", "");
	}

	private static Verdict differs(Program<Step> program, String law, EntityRun locked, EntityRun reference) {
		if (changesReadOnly(program) && (locked.failure == null) == (reference.failure == null)
				&& locked.rows.equals(reference.rows)) {
			return Verdict.holds("limit: read-only entity changed in memory");
		}
		return Verdict.violates(law, difference(locked.results, reference.results)
				+ ((locked.failure != null) ? ", " + locked.failure : ""));
	}

	/** Hibernate keeps no snapshot that tells such a change from stale state. */
	private static boolean changesReadOnly(Program<Step> program) {
		return program.has(Mapping.READ_ONLY, Mapping.IMMUTABLE) && program.has(Step.CHANGE, Step.CHANGE_KEPT);
	}

	/** Return whether a lock follows a write that bypassed the persistence context. */
	private static boolean isStaleByItself(Program<Step> program) {
		List<Step> steps = Stream.of(program.before(), List.of(Step.LOCK), program.under(), program.after())
			.flatMap(List::stream)
			.toList();
		// The second-level cache is stale, and only the locked program bypasses it
		if (program.has(Mapping.EMBEDDED_BAG) && program.under().contains(Step.BULK_UPDATE)
				&& (suspends(program) || program.has(View.NO_VIEW))) {
			return true;
		}
		return steps.stream().limit(steps.lastIndexOf(Step.LOCK)).anyMatch(Step::bypassesContext) || (suspends(program)
				&& program.after().contains(Step.LOCK) && program.under().stream().anyMatch(Step::changes));
	}

	private static String difference(List<String> actual, List<String> expected) {
		return "%s instead of %s".formatted(
				actual.stream().filter((line) -> !expected.contains(line)).limit(2).toList(),
				expected.stream().filter((line) -> !actual.contains(line)).limit(2).toList());
	}

	@Override
	public void close() {
		this.applications.values().forEach(EntityApplication::close);
	}

	@Override
	public String toString() {
		return "entities on " + this.database;
	}

}
