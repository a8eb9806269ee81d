package org.lockspring.jdbc.internal.fence;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Assumption;
import org.lockspring.internal.report.Reporter;
import org.lockspring.jdbc.internal.AutoCommitDataSource;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.OpenTransaction;
import org.lockspring.jdbc.internal.Routing;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.SqlDialect;
import org.lockspring.sql.SqlTrait;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.Claimant;
import org.lockspring.transaction.internal.OpenClaim;
import org.lockspring.transaction.internal.TransactionState;

import org.springframework.dao.DataAccessException;

/**
 * Ends the transactions of older holders that block a valid one.
 * <p>
 * A transaction is ended only if its own {@link Mark} shows an older token of the key,
 * and no open transaction borrows its claim. Who waits for whom would not be enough: that
 * tells neither a holder from a migration, nor whether an inner transaction is about to
 * commit.
 */
public final class StaleTransactions {

	private static final MarkStatements POSTGRESQL = new PostgreSqlMarks();

	private final MarkStatements innoDb;

	private final DataSource dataSource;

	private final AutoCommitDataSource autoCommit;

	private final SecondConnections second;

	private final TerminationRights rights;

	StaleTransactions(DataSource dataSource, AutoCommitDataSource autoCommit, SecondConnections second,
			TerminationSettings settings, Duration claimTimeout, Reporter reporter) {
		this.innoDb = new InnoDbMarks(claimTimeout);
		this.dataSource = dataSource;
		this.autoCommit = autoCommit;
		this.second = second;
		this.rights = new TerminationRights(reporter, settings.mode() == TerminationSettings.Mode.ON, this.second);
	}

	private Optional<MarkStatements> statements(JdbcSession session) {
		if (isPostgreSql(session.dialect())) {
			return Optional.of(POSTGRESQL);
		}
		return (isInnoDb(session.dialect()) && this.rights.survivesTimeout(session)) ? Optional.of(this.innoDb)
				: Optional.empty();
	}

	/** Return whether the transactions of a kind of database can be ended. */
	static boolean supports(SqlDialect dialect) {
		return isPostgreSql(dialect) || isInnoDb(dialect);
	}

	private static boolean isPostgreSql(SqlDialect dialect) {
		return dialect.has(SqlTrait.ABORTS_ON_ERROR) && dialect.supports("PostgreSQL");
	}

	private static boolean isInnoDb(SqlDialect dialect) {
		return dialect.has(SqlTrait.LOCKS_GAPS) && (dialect.supports("MySQL") || dialect.supports("MariaDB"));
	}

	/** Return the thread's transaction, unless it cannot be marked. */
	private Optional<MarkedTransaction> current(JdbcSession session) {
		return statements(session)
			.flatMap((statements) -> TransactionState.current()
				.terminations()
				.terminable((status) -> OpenTransaction.owns(status, this.dataSource),
						() -> new MarkedTransaction(statements, session, this.rights, this.second,
								OpenTransaction.connection(this.dataSource))))
			.map(MarkedTransaction.class::cast)
			.filter(MarkedTransaction::isMarkable);
	}

	/** Let other transactions borrow a claim of the thread's transaction. */
	public OpenClaim terminable(WitnessedClaim open, FenceClaim claim) {
		JdbcSession session = open.session();
		return current(session)
			.<OpenClaim>map((transaction) -> new MarkedClaim(open, claim, transaction, () -> current(session),
					sameDatabase(session), this.rights))
			.orElse(open);
	}

	/** Return a check whether a later transaction sets its marks beside this one's. */
	private BooleanSupplier sameDatabase(JdbcSession session) {
		if (!Routing.isPossible(this.dataSource)) {
			return () -> true;
		}
		String url = session.url();
		return () -> statements(session).orElseThrow().spansSchemas() && url.equals(session.url());
	}

	/** Return the statements for the claims of one lease. */
	public ClaimStatements claimsOf(Claimant claimant) {
		return new Terminating(claimant);
	}

	/**
	 * Make several claims with their marks. This ends no transaction, which is left to
	 * the single claims.
	 * @param claimants the lease of each claim, in the same order
	 * @return {@code false} as {@link JointTable#claim}, or if a marked transaction may
	 * block a claim
	 */
	boolean claimJointly(JointTable table, List<Claimant> claimants, boolean hasRead) {
		List<Mark> marks = new ArrayList<>();
		current(table.session()).ifPresent((own) -> {
			for (int i = 0; i < claimants.size(); i++) {
				own.mark(table.claims().get(i), claimants.get(i)).ifPresent(marks::add);
			}
		});
		if (marks.isEmpty()) {
			return table.claim(hasRead);
		}
		try {
			return statements(table.session()).orElseThrow().tryClaims(table, marks, (marked) -> marked.claim(hasRead));
		}
		catch (DataAccessException ex) {
			throw this.rights.explain(marks.get(0).claim(), ex);
		}
	}

	/** Return why no termination has ended a blockage, and what would let it. */
	String remedy(DataAccessException timeout) {
		if (timeout.getCause() instanceof RuntimeException search) {
			return TerminationSettings.PROPERTY + " cannot end it: " + TakeoverObstacles.reason(search);
		}
		return this.rights.recentDenial()
			.map((denied) -> TerminationSettings.PROPERTY + " may not end it (" + denied.evidence() + "): "
					+ denied.remedy())
			.or(this.rights.obstacles()::describeLatest)
			.orElse("No takeover applies: the transaction is not known to be an older holder's, and safe to end");
	}

	/**
	 * Return whether the database user may end connections. Asks the database.
	 * @return empty unless the application has asked for takeovers
	 */
	public Optional<Assumption> assumption() {
		return this.rights.areRequested() ? Optional.of(checkRights()) : Optional.empty();
	}

	private Assumption checkRights() {
		try {
			return this.autoCommit
				.call((session) -> statements(session).map((statements) -> this.rights.check(statements, session))
					.orElseGet(() -> TerminationRights.unknown(TerminationSettings.PROPERTY
							+ " only applies to PostgreSQL, MySQL and MariaDB, without queryTimeoutKillsConnection")));
		}
		catch (RuntimeException ex) {
			return TerminationRights.unknown(String.valueOf(ex.getMessage()));
		}
	}

	private final class Terminating implements ClaimStatements {

		private final Claimant claimant;

		Terminating(Claimant claimant) {
			this.claimant = claimant;
		}

		/** This also fails for a marked blocker. */
		@Override
		public boolean claimAndCheck(FenceTable table, FenceClaim claim) {
			try {
				return current(table.session()).flatMap((transaction) -> transaction.mark(claim, this.claimant))
					.map((mark) -> statements(table.session()).orElseThrow().claimAndCheck(table, mark))
					.orElseGet(() -> table.claimAndCheck(claim));
			}
			catch (UnusableTableException ex) {
				StaleTransactions.this.rights.doubtMarks();
				throw ex;
			}
		}

		@Override
		public void claimInTransaction(FenceTable table, FenceClaim claim, boolean hasRead, Duration timeout) {
			Consumer<FenceTable> ordinary = (used) -> used.claimInTransaction(claim, hasRead, !this.claimant.isValid());
			Optional<MarkedTransaction> own = current(table.session());
			own.flatMap((transaction) -> transaction.mark(claim, this.claimant))
				.ifPresentOrElse((mark) -> takeover(table, mark, own.orElseThrow()).claim(ordinary, timeout),
						() -> ordinary.accept(table));
		}

		@Override
		public void claimAndCommit(FenceTable table, FenceClaim claim, Duration timeout) {
			Consumer<FenceTable> ordinary = (used) -> used.claim(claim, true);
			outsideOfTransaction(table, claim).ifPresentOrElse((takeover) -> takeover.claim(ordinary, timeout),
					() -> ordinary.accept(table));
		}

		/** Searches for as long as another attempt may end what the last had to spare. */
		@Override
		public Predicate<FenceTable> whenBlocked(FenceClaim claim) {
			AtomicBoolean undecided = new AtomicBoolean(true);
			return (table) -> {
				if (!undecided.get()) {
					return true;
				}
				undecided.set(outsideOfTransaction(table, claim).map(Takeover::endOlder)
					.filter(Takeover.Search.UNDECIDED::equals)
					.isPresent());
				return table.isBlocked(claim);
			};
		}

		/** A sender's token proves no lease, so any client could end a valid holder. */
		private Optional<Takeover> outsideOfTransaction(FenceTable table, FenceClaim claim) {
			return statements(table.session())
				.filter((statements) -> !claim.sent() && table.session().withConnection(Connection::getAutoCommit))
				.filter((statements) -> StaleTransactions.this.rights.allowsMarks(statements, table.session()))
				.map((statements) -> takeover(table, Mark.blank(claim), null));
		}

		private Takeover takeover(FenceTable table, Mark mark, @Nullable MarkedTransaction own) {
			return new Takeover(table, statements(table.session()).orElseThrow(), mark, this.claimant, own,
					StaleTransactions.this.second, StaleTransactions.this.rights);
		}

	}

}
