package org.lockspring.laws;

import java.sql.Statement;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.lockspring.internal.report.Risk;
import org.lockspring.laws.Journal.Access;
import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Journal.Level;
import org.lockspring.laws.Journal.Setup;
import org.lockspring.laws.Journal.Step;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.StatementCallback;

import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

/**
 * Runs {@link Journal} programs on one kind of database, and keeps their applications.
 */
final class JournalPrograms implements ProgramFamily<Step> {

	private final Database database;

	private final Map<Backend, List<String>> databases = new EnumMap<>(Backend.class);

	private final Map<List<?>, JournalInstance> instances = new HashMap<>();

	private final Map<List<?>, JournalRival> rivals = new HashMap<>();

	private final ExecutorService rivalThread = Executors.newSingleThreadExecutor();

	JournalPrograms(Database database) {
		this.database = database;
	}

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return Journal.DIMENSIONS;
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		return Journal.generate(settings, random);
	}

	@Override
	public boolean isValid(Program<Step> program) {
		// Fails without a lock: the read has begun a transaction, whose level cannot
		// change
		boolean changesLevel = this.database == Database.POSTGRESQL && program.has(Access.OPEN_IN_VIEW)
				&& program.has(Setup.NO_AUTO_COMMIT) && program.has(Step.READ) && !program.has(Level.DEFAULT);
		// These refuse a lost update themselves, but allow a stale read
		boolean readsStale = (this.database == Database.H2 && program.has(Level.REPEATABLE_READ))
				|| (!this.database.isInnoDb() && program.has(Level.SERIALIZABLE));
		boolean unchecked = readsStale && program.has(Journal.Mode.EFFICIENCY) && Journal.isContended(program);
		return Journal.isValid(program) && !changesLevel && !unchecked;
	}

	@Override
	public Verdict check(Program<Step> program) {
		JournalRival rival = rival(program.get(Backend.class), program.has(Setup.ALL_GUARDS));
		JournalInstance instance = instance(program.get(Backend.class), program.get(Setup.class),
				Journal.usesJpa(program));
		Set<Risk> mistakes = JournalOracle.mayFollowSnapshot(this.database, program) ? Set.of(Risk.OLD_SNAPSHOT)
				: Set.of();
		return new Refusals(instance.context, rival.instance().context).check(mistakes,
				() -> judge(program, instance, rival));
	}

	private Verdict judge(Program<Step> program, JournalInstance instance, JournalRival rival) {
		JournalRun reference = new JournalRun(program, instance, rival, null).run();
		try (JournalEntry entry = new JournalEntry(program, instance)) {
			Verdict verdict = new JournalOracle(this.database, program, reference,
					new JournalRun(program, instance, rival, entry).run())
				.verdict();
			return (keepsTimeout(instance) && !verdict.violated())
					? Verdict.violates("no trace", "the connection has a query timeout") : verdict;
		}
	}

	/** H2 applies the timeout of a statement to its connection. */
	private static boolean keepsTimeout(JournalInstance instance) {
		return new JdbcTemplate(instance.get(DataSource.class))
			.execute((StatementCallback<Integer>) Statement::getQueryTimeout) > 0;
	}

	JournalInstance instance(Backend backend, Setup setup, boolean jpa) {
		// Long enough for a slow machine, but a program that waits for itself must fail
		List<String> timeout = switch (this.database) {
			case POSTGRESQL -> List.of("spring.datasource.hikari.data-source-properties.options=-c lock_timeout=50s");
			case H2 -> List.of("spring.datasource.hikari.connection-init-sql=SET LOCK_TIMEOUT 50000");
			case MARIADB, MYSQL -> List.of();
		};
		return this.instances.computeIfAbsent(List.of(backend, setup, jpa),
				(key) -> new JournalInstance(backend, setup, jpa, properties(backend, timeout)));
	}

	JournalRival rival(Backend backend, boolean allGuards) {
		return this.rivals.computeIfAbsent(List.of(backend, allGuards), (key) -> {
			JournalRival rival = new JournalRival(this.database,
					new JournalInstance(backend, allGuards ? Setup.ALL_GUARDS : Setup.DEFAULTS, false,
							properties(backend, this.database.withoutWaiting())),
					allGuards, this.rivalThread);
			rival.createTables();
			rival.reset();
			// Its claim timeout is too short for classes that are not loaded yet
			await().pollInSameThread().pollDelay(Duration.ZERO).until(() -> rival.append("0", false));
			return rival;
		});
	}

	private List<String> properties(Backend backend, List<String> others) {
		return Stream
			.concat(this.databases.computeIfAbsent(backend, (key) -> this.database.create()).stream(), others.stream())
			.toList();
	}

	void settle() {
		this.instances.values().forEach(JournalInstance::settle);
		this.rivals.values().forEach((rival) -> rival.instance().settle());
	}

	@Override
	public void close() {
		this.instances.values().forEach(JournalInstance::close);
		this.rivals.values().forEach((rival) -> rival.instance().close());
		this.rivalThread.shutdown();
	}

	@Override
	public String toString() {
		return "journals on " + this.database;
	}

}
