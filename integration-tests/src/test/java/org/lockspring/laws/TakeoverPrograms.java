package org.lockspring.laws;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

import javax.sql.DataSource;

import org.lockspring.laws.Journal.Backend;
import org.lockspring.laws.Journal.Setup;
import org.lockspring.laws.Takeover.Step;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Runs {@link Takeover} programs on one kind of database, and keeps their applications.
 */
final class TakeoverPrograms implements ProgramFamily<Step> {

	private final Database database;

	private final Map<Backend, List<String>> databases = new EnumMap<>(Backend.class);

	private final Map<List<?>, JournalInstance> holders = new HashMap<>();

	private final Map<Backend, JournalRival> rivals = new EnumMap<>(Backend.class);

	TakeoverPrograms(Database database) {
		this.database = database;
	}

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return Takeover.DIMENSIONS;
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		return Takeover.generate(settings, random);
	}

	@Override
	public boolean isValid(Program<Step> program) {
		return Takeover.isValid(program);
	}

	@Override
	public Verdict check(Program<Step> program) {
		Backend backend = program.get(Backend.class);
		JournalRival rival = rival(backend);
		JournalInstance holder = holder(backend, Journal.usesJpa(Takeover.frame(program)));
		TakeoverSuccessor successor = new TakeoverSuccessor(program, rival);
		TakeoverRun reference = new TakeoverRun(program, holder, null, null).run(rival);
		TakeoverRun stalled = runLocked(program, holder, rival, successor);
		// This run comes last, so it also shows that the holder's instance has recovered
		TakeoverRun undisturbed = runLocked(program, holder, rival, null);
		return new TakeoverOracle(program, successor, stalled, undisturbed, reference).verdict();
	}

	private static TakeoverRun runLocked(Program<Step> program, JournalInstance holder, JournalRival rival,
			TakeoverSuccessor successor) {
		try (JournalEntry entry = new JournalEntry(Takeover.frame(program), holder)) {
			if (program.has(Takeover.Key.NEW_KEY)) {
				execute(rival, "DELETE FROM lock_fence");
			}
			return new TakeoverRun(program, holder, entry, successor).run(rival);
		}
	}

	JournalInstance holder(Backend backend, boolean jpa) {
		return this.holders.computeIfAbsent(List.of(backend, jpa), (key) -> start(backend, jpa));
	}

	JournalRival rival(Backend backend) {
		return this.rivals.computeIfAbsent(backend, this::startRival);
	}

	private JournalRival startRival(Backend backend) {
		JournalRival rival = new JournalRival(this.database, start(backend, false, "lock.fencing.claim-timeout=3s"),
				false, new SimpleAsyncTaskExecutor());
		rival.createTables();
		execute(rival, "INSERT INTO journal VALUES (3, ''), (4, ''), (5, ''), (6, '')");
		// The first call of a method always claims ahead
		rival.append(TakeoverSuccessor.DIGIT, false);
		return rival;
	}

	private JournalInstance start(Backend backend, boolean jpa, String... others) {
		List<String> properties = new ArrayList<>(
				this.databases.computeIfAbsent(backend, (key) -> this.database.create()));
		properties.addAll(List.of(others));
		if (this.database == Database.POSTGRESQL) {
			// With table scans, SERIALIZABLE transactions conflict on different rows
			properties.add("spring.datasource.hikari.data-source-properties.options=-c enable_seqscan=off -c jit=off");
		}
		return new JournalInstance(backend, Setup.DEFAULTS, jpa, properties);
	}

	private static void execute(JournalRival rival, String sql) {
		new JdbcTemplate(rival.instance().get(DataSource.class)).execute(sql);
	}

	@Override
	public void close() {
		this.holders.values().forEach(JournalInstance::close);
		this.rivals.values().forEach((rival) -> rival.instance().close());
	}

	@Override
	public String toString() {
		return "takeovers on " + this.database;
	}

}
