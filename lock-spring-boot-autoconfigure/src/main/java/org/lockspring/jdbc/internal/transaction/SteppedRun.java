package org.lockspring.jdbc.internal.transaction;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.lockspring.CurrentLock;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockLease;
import org.lockspring.LockLostException;
import org.lockspring.LockRun;
import org.lockspring.LockRun.Outcome;
import org.lockspring.backend.TransactionLocks.Call;
import org.lockspring.backend.TransactionLocks.Section;
import org.lockspring.backend.internal.StoredRun;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.Location;
import org.lockspring.jdbc.internal.LockFailure;
import org.lockspring.once.internal.CountedWork;
import org.lockspring.once.internal.DeniableWork;

import org.springframework.dao.DataAccessException;

/**
 * The run of a method that declares {@code NOT_SUPPORTED} or {@code NEVER}, and commits
 * its steps itself. One transaction looks for an earlier run, and another one records
 * this run, in the same database.
 */
final class SteppedRun {

	private final Call call;

	private final StoredRun run;

	private final DeclaredTransactions transactions;

	private final AutoCommitDataSource autoCommit;

	private final RunTable table;

	private final long start = System.nanoTime();

	/** {@code null} until the lookup has found no earlier run. */
	private @Nullable Home home;

	SteppedRun(Call call, StoredRun run, DeclaredTransactions transactions, AutoCommitDataSource autoCommit,
			RunTable table) {
		this.call = call;
		this.run = run;
		this.transactions = transactions;
		this.autoCommit = autoCommit;
		this.table = table;
	}

	/** Return the work of the first transaction, which leaves no record. */
	Section<Optional<LockRun>> lookup() {
		return new Lookup(() -> this.home = new Home(this.transactions.tenant(), this.table.session().location()));
	}

	/** Do the work after the lookup, and record its outcome. */
	<T extends @Nullable Object> T execute(Section<T> work) throws Throwable {
		Outcome outcome = Outcome.FAILED;
		try {
			T result = work.run(List.of());
			if (!DeniableWork.isDenied(work)) {
				recordSuccess();
			}
			outcome = Outcome.COMMITTED;
			return result;
		}
		catch (Throwable ex) {
			if (!DeniableWork.isDenied(work)) {
				recordFailure(ex);
			}
			throw ex;
		}
		finally {
			if (work instanceof CountedWork counted && !DeniableWork.isDenied(work)) {
				counted.ended(outcome);
			}
		}
	}

	private void recordSuccess() throws Throwable {
		StoredRun done = new StoredRun(end(Outcome.COMMITTED), this.run.offset());
		if (!home().tenant().isCurrent()) {
			// No transaction of this thread reaches that database, so no fence does
			if (!CurrentLock.leases().stream().allMatch(LockLease::isValid)) {
				throw new LockLostException("The run of %s is not recorded, because its lock was lost"
					.formatted(DeclaredTransactions.describe(this.call)));
			}
			writeDirectly((runs) -> runs.complete(done));
			return;
		}
		for (int attempts = 1; true; attempts++) {
			try {
				this.transactions.run(this.call, List::of, (none) -> write(this.table, (runs) -> runs.complete(done)));
				return;
			}
			catch (DataAccessException ex) {
				if (!LockFailure.isConflict(ex) || attempts == NotLockedException.MAX_CONFLICTS) {
					throw ex;
				}
			}
		}
	}

	private void recordFailure(Throwable failure) {
		try {
			writeDirectly((runs) -> runs.addFailure(end(Outcome.FAILED)));
		}
		catch (RuntimeException ex) {
			failure.addSuppressed(ex);
		}
	}

	private void writeDirectly(Consumer<RunTable> statements) {
		var unused = this.transactions.returnConnections();
		home().tenant()
			.connect((database) -> this.autoCommit.on(database)
				.callTogether((session) -> write(new RunTable(session), statements)));
	}

	/** Any code that hands out a connection can choose its database or schema. */
	private boolean write(RunTable runs, Consumer<RunTable> statements) {
		Location location = runs.session().location();
		if (!location.equals(home().location())) {
			throw new InvalidLockDefinitionException(DeclaredTransactions.describe(this.call),
					"its run began in %s, and cannot be recorded there, because its thread now connects to %s"
						.formatted(home().location(), location),
					"Restore the first tenant in a finally block");
		}
		statements.accept(runs);
		return true;
	}

	private LockRun end(Outcome outcome) {
		return this.run.run().withEnd(outcome, Duration.ofNanos(System.nanoTime() - this.start));
	}

	private Home home() {
		return Objects.requireNonNull(this.home);
	}

	private record Home(RunTenant tenant, Location location) {
	}

	private record Lookup(Runnable begun) implements Section<Optional<LockRun>>, DeniableWork {

		@Override
		public Optional<LockRun> run(List<FencingToken> tokens) {
			this.begun.run();
			return Optional.empty();
		}

		@Override
		public boolean hasStarted() {
			return false;
		}

	}

}
