package org.lockspring.laws;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.r2dbc.spi.ConnectionFactory;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockRequest;
import org.lockspring.SenderLockException;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.SenderLocks;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.FencingTokenRegressionException;
import org.lockspring.testing.RedisServer;

import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Sequences of tokens for two receivers on one database, as in a rolling deployment that
 * changes the backend. The second receiver serves the steps in brackets. The oracle is
 * the newest token so far, whatever the backends are.
 */
final class ReceiverPrograms implements ProgramFamily<ReceiverPrograms.Step> {

	static final List<Class<?>> JDBC = List.of(DataSourceTransactionManagerAutoConfiguration.class);

	private final Database kind;

	private final ReactiveDatabase database;

	private final Map<String, ApplicationContext> receivers = new HashMap<>();

	ReceiverPrograms(Database kind) {
		this.kind = kind;
		this.database = new ReactiveDatabase(kind);
	}

	@Override
	public List<Class<? extends Enum<?>>> dimensions() {
		return List.of(First.class, Second.class, Access.class, Row.class);
	}

	@Override
	public Class<Step> steps() {
		return Step.class;
	}

	@Override
	public Program<Step> generate(List<Enum<?>> settings, Random random) {
		List<Step> steps = List.of(Step.values());
		return new Program<>(settings, ProgramFamily.draw(random, 2, steps), ProgramFamily.draw(random, 3, steps),
				ProgramFamily.draw(random, 1, steps));
	}

	@Override
	public boolean isValid(Program<Step> program) {
		return !this.kind.isInnoDb() || !program.has(Access.R2DBC);
	}

	@Override
	public Verdict check(Program<Step> program) {
		Run run = new Run(program);
		try {
			program.before().forEach((step) -> run.step(backend(program.get(First.class)), step));
			program.under().forEach((step) -> run.step(backend(program.get(Second.class)), step));
			program.after().forEach((step) -> run.step(backend(program.get(First.class)), step));
			return run.verdict;
		}
		finally {
			this.database.jdbc().update("DELETE FROM lock_fence");
		}
	}

	private static String backend(Enum<?> value) {
		return value.name().substring(value.name().indexOf('_') + 1).toLowerCase(Locale.ROOT);
	}

	static String header(String key, FencingToken token) {
		return "\"%s\";token=\"%s\";owner=\"%s\"".formatted(key, token, token.owner());
	}

	private ApplicationContext start(String backend, boolean reactive) {
		List<Class<?>> configurations = new ArrayList<>();
		if (!reactive || backend.equals("jdbc") || backend.equals("transaction")) {
			configurations.addAll(JDBC);
		}
		if (backend.equals("redis")) {
			configurations.add(DataRedisAutoConfiguration.class);
		}
		return this.database.start((context) -> {
			if (reactive) {
				context.registerBean(ConnectionFactory.class, () -> this.database.pool(2, true));
			}
		}, configurations, "spring.data.redis.port=" + RedisServer.shared().port(),
				"lock.correctness.backend=" + backend.replace("default", ""),
				// The receivers share their tables with those of other backends
				"lock.intended.backend-moved=lock.*.backend");
	}

	@Override
	public void close() {
		this.database.close();
	}

	@Override
	public String toString() {
		return "receivers on " + this.kind;
	}

	enum First {

		FROM_DEFAULT, FROM_REDIS, FROM_JDBC, FROM_TRANSACTION

	}

	enum Second {

		TO_DEFAULT, TO_REDIS, TO_JDBC, TO_TRANSACTION

	}

	enum Access {

		OWN_TRANSACTION, OUTER_TRANSACTION, R2DBC

	}

	/** The row that a released version has left, by the backend of that version. */
	enum Row {

		NO_ROW, ROW_NONE, ROW_JDBC, ROW_REDIS

	}

	enum Step {

		NEWER, SAME, OLDER,

		/** The newest number, from another acquisition. */
		TWIN,

		/** The receiver acquires the lock itself, if it has a store. */
		LOCAL

	}

	private final class Run {

		private final ReactiveDatabase database = ReceiverPrograms.this.database;

		private final String key = this.database.newCounter();

		private final String name = new StoredNames("laws").of(this.key);

		private final Access access;

		private FencingToken newest = new FencingToken(33, "sender");

		/** The namespace that a released version needs in the row; null without a row. */
		private String origin;

		private Verdict verdict = Verdict.holds("accepted");

		Run(Program<Step> program) {
			this.access = program.get(Access.class);
			if (!program.has(Row.NO_ROW)) {
				this.origin = backend(program.get(Row.class));
				this.database.jdbc()
					.update("INSERT INTO lock_fence VALUES (?, 33, 'sender', ?, CURRENT_TIMESTAMP)", this.name,
							this.origin);
			}
		}

		void step(String backend, Step step) {
			// With a data source, the default backend is jdbc
			String store = switch (backend) {
				case "default" -> (this.access == Access.R2DBC) ? "none" : "jdbc";
				case "transaction" -> "none";
				default -> backend;
			};
			if (this.verdict.violated() || (step == Step.LOCAL && store.equals("none"))) {
				return;
			}
			boolean reactive = this.access == Access.R2DBC;
			ApplicationContext receiver = ReceiverPrograms.this.receivers.computeIfAbsent(backend + reactive,
					(absent) -> start(backend, reactive));
			boolean valid = this.origin == null || step == Step.NEWER || step == Step.SAME
					|| (step == Step.LOCAL && List.of("none", store).contains(this.origin));
			long before = this.database.amount(this.key);
			try {
				this.newest = switch (step) {
					case NEWER -> send(receiver, new FencingToken(this.newest.value() + 1, "sender"));
					case SAME -> send(receiver, this.newest);
					case OLDER -> send(receiver, new FencingToken(this.newest.value() - 1, "sender"));
					case TWIN -> send(receiver, new FencingToken(this.newest.value(), this.newest.owner() + "2"));
					case LOCAL -> lock(receiver);
				};
				this.origin = Objects.requireNonNullElse(this.origin, store);
			}
			catch (SenderLockException | FencingTokenRegressionException ex) {
				this.verdict = Verdict.holds((step == Step.LOCAL) ? "refused: another store" : "refused: stale");
			}
			List<String> origins = this.database.jdbc()
				.queryForList("SELECT namespace FROM lock_fence WHERE resource = ?", String.class, this.name);
			if (this.database.amount(this.key) != before + (valid ? 1 : 0)) {
				this.verdict = valid ? Verdict.violates("transparency", step + " was refused")
						: Verdict.violates("serial order", step + " was accepted");
			}
			else if (!origins.stream().allMatch(this.origin::equals)) {
				this.verdict = Verdict.violates("compatibility",
						"a released version expects " + this.origin + ", not " + origins);
			}
		}

		private FencingToken lock(ApplicationContext receiver) {
			// The senders' tokens stand for earlier acquisitions from this store
			receiver.getBean(LockBackends.class)
				.correctness()
				.raiseToken(this.name, this.newest.value())
				.toCompletableFuture()
				.join();
			return receiver.getBean(LockTemplate.class)
				.execute(LockRequest.of(this.key).withMode(LockMode.CORRECTNESS), (lease) -> write(receiver, lease));
		}

		private FencingToken send(ApplicationContext receiver, FencingToken token) {
			Supplier<FencingToken> call = () -> receiver.getBean(SenderLocks.class)
				.execute(header(this.key, token), this.key, (lease) -> write(receiver, lease));
			return (this.access == Access.OUTER_TRANSACTION)
					? receiver.getBean(TransactionTemplate.class).execute((status) -> call.get()) : call.get();
		}

		private FencingToken write(ApplicationContext receiver, LockLease lease) {
			String sql = "UPDATE counter SET amount = amount + 1 WHERE id = '" + this.key + "'";
			if (this.access == Access.R2DBC) {
				TransactionalOperator.create(receiver.getBean(ReactiveTransactionManager.class))
					.transactional(DatabaseClient.create(receiver.getBean(ConnectionFactory.class)).sql(sql).then())
					.block();
			}
			else {
				receiver.getBean(TransactionTemplate.class)
					.executeWithoutResult((status) -> new JdbcTemplate(receiver.getBean(DataSource.class)).update(sql));
			}
			return lease.fencingToken();
		}

	}

}
