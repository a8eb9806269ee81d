package org.lockspring.laws;

import java.sql.SQLException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.r2dbc.spi.R2dbcException;
import org.lockspring.CurrentLock;
import org.lockspring.FencingTokenHeader;
import org.lockspring.LockException;
import org.lockspring.LockLease;
import org.lockspring.LockMode;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.LockRequest;
import org.lockspring.backend.internal.StoredNames;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.ReactiveLockTemplate;
import org.lockspring.core.ReactiveSenderLocks;
import org.lockspring.core.SenderLocks;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.laws.ReactiveApplication.Sections;
import org.lockspring.laws.ReactivePrograms.Entrance;
import org.lockspring.laws.ReactivePrograms.Failure;
import org.lockspring.laws.ReactivePrograms.Mode;
import org.lockspring.laws.ReactivePrograms.Older;
import org.lockspring.laws.ReactivePrograms.Outer;
import org.lockspring.laws.ReactivePrograms.Own;
import org.lockspring.laws.ReactivePrograms.Step;
import org.lockspring.testing.LongTtl;
import org.lockspring.testing.SuspendingSections;
import org.lockspring.transaction.internal.fence.TransactionFence;
import reactor.core.Disposable;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** One execution of a program of {@link ReactivePrograms}, with or without its lock. */
final class ReactiveRun {

	/**
	 * The bit of the older holder. The program has the lower bits, and rivals the higher
	 * ones.
	 */
	static final long OLDER = 8;

	private static final int LOCK_NOWAIT = 3572;

	private final ReactiveDatabase database;

	private final ReactiveApplication application;

	private final Program<Step> program;

	private final boolean locks;

	private final String key;

	private final LockRequest request;

	private final DatabaseClient client;

	private final List<Long> reads = new CopyOnWriteArrayList<>();

	private final AtomicInteger writes = new AtomicInteger();

	private final CompletableFuture<String> outcome = new CompletableFuture<>();

	private final Sinks.Empty<Void> disposed = Sinks.empty();

	/** What the critical section has read last; null before its first read. */
	private Long value;

	private long rivalBit = OLDER;

	private LockLease older;

	private LockLease sender;

	private Mono<Void> claim = Mono.empty();

	private int earlier;

	private boolean ran;

	private boolean caught;

	private boolean lost;

	private boolean releasedEarly;

	ReactiveRun(ReactiveDatabase database, ReactiveApplication application, Program<Step> program, boolean locks) {
		this.database = database;
		this.application = application;
		this.program = program;
		this.locks = locks;
		this.key = database.newCounter();
		this.request = LockRequest.of(this.key).withMode(LockMode.valueOf(program.get(Mode.class).name()));
		this.client = DatabaseClient.create(application.pool);
	}

	/** Let a run without the lock send a query in place of each claim. */
	ReactiveRun withQueryForClaim() {
		this.claim = this.client.sql("SELECT 1 FROM lock_fence").then().onErrorComplete();
		return this;
	}

	Result execute() {
		if (!this.program.has(Older.NO_OLDER)) {
			this.older = this.application.older.acquireDetached(this.request);
			this.application.expire(this.key);
		}
		Disposable running = outer(
				steps(this.program.before(), false).then(call()).then(steps(this.program.after(), false)))
			.subscribe(null, (ex) -> this.outcome.complete(ex.getClass().getSimpleName()),
					() -> this.outcome.complete(this.caught ? "caught" : "returned"));
		String ended = this.outcome.orTimeout(1, TimeUnit.MINUTES).join();
		running.dispose();
		this.disposed.emitEmpty(Sinks.EmitFailureHandler.FAIL_FAST);
		this.application.awaitIdle();
		resume();
		Stream.of(this.older, this.sender).filter(Objects::nonNull).forEach(LockLease::close);
		return new Result(ended, this.ran, this.reads, this.writes.get(), this.earlier, this.database.amount(this.key),
				writers(), this.releasedEarly);
	}

	private Mono<Void> outer(Mono<Void> steps) {
		Outer outer = this.program.get(Outer.class);
		DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
		definition.setReadOnly(outer.isReadOnly());
		if (outer.hasSnapshot()) {
			definition.setIsolationLevel((outer == Outer.SERIALIZABLE) ? TransactionDefinition.ISOLATION_SERIALIZABLE
					: TransactionDefinition.ISOLATION_REPEATABLE_READ);
		}
		return (outer == Outer.NO_OUTER) ? steps
				: TransactionalOperator.create(this.application.transactionManager(), definition).transactional(steps);
	}

	private Mono<Void> transaction(Own propagation, Mono<Void> steps) {
		return (propagation == Own.NO_OWN) ? steps
				: TransactionalOperator
					.create(this.application.transactionManager(),
							new DefaultTransactionDefinition(Propagation.valueOf(propagation.name()).value()))
					.transactional(steps);
	}

	private Mono<Void> call() {
		Mono<Void> section = Mono.fromRunnable(() -> {
			this.ran = true;
			this.value = null;
		}).then(steps(this.program.under(), true));
		return transaction(this.program.has(Outer.SAVEPOINT) ? Own.NESTED : Own.NO_OWN,
				enter(transaction(this.program.get(Own.class), section)))
			.doOnError((ex) -> this.caught = true)
			.onErrorComplete((ex) -> this.program.has(Failure.CAUGHT));
	}

	private Mono<Void> enter(Mono<Void> steps) {
		Sections sections = bean(Sections.class);
		boolean fenced = this.program.has(Mode.CORRECTNESS);
		return !this.locks ? lock(this.request, steps) : switch (this.program.get(Entrance.class)) {
			case TEMPLATE -> lock(this.request, steps);
			case MONO -> fenced ? sections.correctness(this.key, steps) : sections.efficiency(this.key, steps);
			case FLUX ->
				(fenced ? sections.correctnessMany(this.key, steps) : sections.efficiencyMany(this.key, steps)).then();
			case SUSPEND ->
				SuspendingSections.call(bean(SuspendingSections.class), this.request.mode(), this.key, steps);
			case SENDER -> receive(steps);
		};
	}

	private Mono<Void> lock(LockRequest request, Mono<Void> steps) {
		if (!this.locks) {
			return (request.mode() == LockMode.CORRECTNESS) ? this.claim.then(steps) : steps;
		}
		return bean(ReactiveLockTemplate.class).execute(request, (lease) -> steps);
	}

	private Mono<Void> receive(Mono<Void> steps) {
		return blocking(() -> this.sender = Objects.requireNonNullElseGet(this.sender,
				() -> this.application.sender.acquireDetached(this.request)))
			.then(new ReactiveSenderLocks(bean(SenderLocks.class), bean(LockTemplate.class))
				.executeAll(List.of(this.key), () -> steps)
				.contextWrite((context) -> context.put(FencingTokenHeader.NAME,
						ReceiverPrograms.header(this.key, this.sender.fencingToken())))
				.then());
	}

	private Mono<Void> steps(List<Step> steps, boolean under) {
		return Flux.fromIterable(steps).concatMap((step) -> switch (step) {
			case READ -> remember();
			case WRITE -> writeRemembered(Own.REQUIRED);
			case WRITE_NEW -> writeRemembered(Own.REQUIRES_NEW);
			case WRITE_BLOCKING ->
				((this.value != null) ? Mono.<Void>empty() : remember()).then(ReactiveLockTemplate.currentLeases())
					.flatMap((leases) -> blocking(() -> writeBlocking(leases)));
			case AGAIN -> under ? lock(this.request, update(1)) : nextCall(enter(update(1)));
			case PARALLEL -> nextCall(Flux.just(2, 4)
				.flatMapDelayError((bit) -> lock(this.request.withWaitTime(LongTtl.VALUE), update(bit)),
						this.locks ? 2 : 1, 1)
				.onErrorMap(ReactiveRun::firstFailure)
				.then());
			case OTHER_MODE -> nextCall(lock(
					this.request
						.withMode(this.program.has(Mode.EFFICIENCY) ? LockMode.CORRECTNESS : LockMode.EFFICIENCY),
					Mono.empty()));
			// Twice, because the driver notes the failed transaction only after it has
			// signaled the error
			case BAD_SQL -> this.client.sql("SELECT missing FROM counter").then().retry(1).onErrorComplete();
			case THROW -> Mono.<Void>error(new ArithmeticException());
			case CANCEL ->
				delayRollback().then(blocking(() -> this.outcome.complete("cancelled"))).then(Mono.<Void>never());
			case RIVAL -> compete(this::rival);
			case OVERTAKE -> compete(this::overtake);
			// The library cancels the critical section
			case REVOKE -> blocking(this::revoke).then(under ? Mono.<Void>never() : Mono.<Void>empty());
			case RESUME -> compete(this::resume);
			case ABORT -> this.client.sql("ROLLBACK")
				.then()
				.then(blocking(this::resume))
				.then(Mono.<Void>error(new ArithmeticException()));
		}).then();
	}

	/**
	 * Let a cancellation reach all transactions before one ends. Spring never rolls back
	 * an outer transaction that is cancelled while it completes an inner one, a
	 * documented limit.
	 */
	private Mono<Void> delayRollback() {
		TransactionSynchronization delay = new TransactionSynchronization() {

			@Override
			public Mono<Void> beforeCompletion() {
				return ReactiveRun.this.disposed.asMono();
			}

		};
		return TransactionSynchronizationManager.forCurrentTransaction()
			.doOnNext((current) -> current.registerSynchronization(delay))
			.onErrorComplete(NoTransactionException.class)
			.then();
	}

	/**
	 * The branch that finds the transaction aborted can report that before the one that
	 * has aborted it.
	 */
	private static Throwable firstFailure(Throwable failures) {
		return Collections.min(Exceptions.unwrapMultipleExcludingTracebacks(failures),
				Comparator
					.comparing((ex) -> NestedExceptionUtils.getMostSpecificCause(ex) instanceof R2dbcException cause
							&& "25P02".equals(cause.getSqlState())));
	}

	private Mono<Long> read() {
		return this.client.sql("SELECT amount FROM counter WHERE id = :id")
			.bind("id", this.key)
			.mapValue(Long.class)
			.one();
	}

	private Mono<Void> remember() {
		return read().doOnNext(this.reads::add).doOnNext((read) -> this.value = read).then();
	}

	private Mono<Void> writeRemembered(Own propagation) {
		Mono<Void> write = transaction(propagation, Mono.defer(() -> write(this.value, 1)));
		return (this.value != null) ? write : remember().then(write);
	}

	private void writeBlocking(List<LockLease> leases) {
		this.writes.incrementAndGet();
		JdbcTemplate jdbc = new JdbcTemplate(bean(DataSource.class));
		JdbcTransactionManager manager = new JdbcTransactionManager(jdbc.getDataSource());
		bean(TransactionFence.class).register(manager);
		List<CurrentLock.Scope> scopes = leases.stream().map(CurrentLock::bind).toList();
		try {
			new TransactionTemplate(manager)
				.executeWithoutResult((status) -> statements(this.value, 1).forEach(jdbc::execute));
		}
		finally {
			scopes.forEach(CurrentLock.Scope::close);
		}
	}

	private Mono<Void> update(long bit) {
		return transaction(this.program.get(Outer.class).isReadOnly() ? Own.REQUIRES_NEW : Own.REQUIRED,
				read().flatMap((read) -> write(read, bit)));
	}

	private Mono<Void> write(long read, long bit) {
		this.writes.incrementAndGet();
		return Flux.fromIterable(statements(read, bit)).concatMap((sql) -> this.client.sql(sql).then()).then();
	}

	private List<String> statements(long read, long bit) {
		return List.of("UPDATE counter SET amount = %d WHERE id = '%s'".formatted(read | bit, this.key),
				"INSERT INTO written VALUES ('%s', %d)".formatted(this.key, bit));
	}

	/**
	 * H2 ignores its lock timeout for the rows of a transaction that has rolled back to a
	 * savepoint, so a competitor would wait forever.
	 */
	private Mono<Void> compete(Runnable competitor) {
		boolean waits = this.caught && this.program.has(Outer.SAVEPOINT, Own.NESTED)
				&& this.application.pool.getMetadata().getName().equals("H2");
		return waits ? Mono.empty() : blocking(competitor);
	}

	private void rival() {
		this.rivalBit *= 2;
		boolean busy = false;
		try (LockLease lease = this.application.rival.acquireDetached(this.request.withMode(LockMode.CORRECTNESS))) {
			this.application.write(lease, statements(this.database.amount(this.key), this.rivalBit));
		}
		catch (LockException | DataAccessException | R2dbcException ex) {
			busy = ex instanceof LockNotAcquiredException;
		}
		this.releasedEarly |= !busy && this.ran && !this.lost && !this.program.has(Outer.NO_OUTER);
	}

	private void overtake() {
		this.lost = true;
		this.application.expire(this.key);
		if (!wouldWaitOnMySql()) {
			rival();
		}
	}

	/** A claim for a locked row would fail too, but only after a second. */
	private boolean wouldWaitOnMySql() {
		if (!this.database.platform().equals("mysql")) {
			return false;
		}
		try {
			this.database.jdbc()
				.queryForList("SELECT token FROM lock_fence WHERE resource = ? FOR UPDATE NOWAIT",
						new StoredNames("laws").of(this.key));
			return false;
		}
		catch (DataAccessException ex) {
			if (ex.getCause() instanceof SQLException cause && cause.getErrorCode() == LOCK_NOWAIT) {
				return true;
			}
			throw ex;
		}
	}

	private void revoke() {
		this.lost = true;
		LockTemplate template = bean(LockTemplate.class);
		template.locks()
			.stream()
			.filter((lock) -> lock.owner() != null)
			.forEach((lock) -> template.revoke(this.key, lock.owner(), "revoked by the program"));
	}

	private void resume() {
		if (wouldWaitOnMySql()) {
			return;
		}
		try {
			if (this.program.has(Older.OLDER_JDBC, Older.OLDER_RELEASE)) {
				this.application.writeWithJdbc(this.older, this.program.has(Older.OLDER_JDBC), statements(0, OLDER));
			}
			else if (this.older != null) {
				this.application.write(this.older, statements(0, OLDER));
			}
		}
		catch (StaleFencingTokenException | LockException | DataAccessException | R2dbcException ex) {
			// It was refused, or would have to wait
		}
	}

	/** Run an action that a cancellation does not interrupt. */
	private static Mono<Void> blocking(Runnable action) {
		return Mono.fromFuture(() -> CompletableFuture.runAsync(action, Schedulers.boundedElastic()::schedule), true);
	}

	/**
	 * The exception of a later call says nothing about what the first call has committed.
	 */
	private Mono<Void> nextCall(Mono<Void> call) {
		return blocking(() -> this.earlier = (int) writers().stream().filter((bit) -> bit < OLDER).count()).then(call)
			.doOnSuccess((done) -> this.earlier = 0);
	}

	private List<Long> writers() {
		return this.database.jdbc()
			.queryForList("SELECT writer FROM written WHERE id = ? ORDER BY writer", Long.class, this.key);
	}

	private <T> T bean(Class<T> type) {
		return this.application.context.getBean(type);
	}

	/**
	 * What a run has done.
	 *
	 * @param ran whether the critical section began
	 * @param writes how many writes the program began
	 * @param earlier how many of them were committed before the locked call that failed
	 * @param writers the bit of each committed write
	 */
	record Result(String outcome, boolean ran, List<Long> reads, int writes, int earlier, long amount,
			List<Long> writers, boolean releasedEarly) {
	}

}
