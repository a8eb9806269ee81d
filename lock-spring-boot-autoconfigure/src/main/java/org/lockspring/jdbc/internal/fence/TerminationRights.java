package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockLease;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Assumption;
import org.lockspring.internal.report.AlreadyLogged;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.jdbc.internal.DriverSetting;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.internal.ConnectionErrors;
import org.lockspring.sql.internal.FenceClaim;
import org.lockspring.transaction.internal.TransactionReports;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.UncategorizedSQLException;

/** What is known about whether connections may be ended. */
final class TerminationRights {

	static final String POSSIBLE_CAUSE = "The statement may be one that only " + TerminationSettings.PROPERTY
			+ " needs";

	private static final Assumption UNKNOWN = Assumption
		.unchecked("takeover-rights", "The database user may end the connection of a stalled holder")
		.withRisk("a holder that stalls inside a transaction blocks its keys", "");

	private static final Assumption EARLY_RELEASE = unmet(
			"this instance returns connections to the pool during the commit, so their next user could be ended instead",
			"Remove hibernate.connection.handling_mode, or use an idle transaction timeout in place of "
					+ TerminationSettings.PROPERTY);

	/** Only a termination shows whether another user's connection can be ended. */
	private static final Duration DENIAL_MEMORY = Duration.ofHours(1);

	private static final Report FAILOVER = spared("failover",
			"in its failover modes, MariaDB's driver would take an ended connection for a dead server, and write to "
					+ "another one or replay the transaction",
			"For takeovers, use a URL without transactionReplay, and with one host, whose address follows the primary");

	private static final Report FATAL_TIMEOUT = spared("query-timeout",
			"with queryTimeoutKillsConnection, the next holder would lose its connection after a second",
			"Remove that setting from the URL");

	private static final Report REFUSED = new Report(Risk.DRIVER_SETTING, false, TerminationSettings.PROPERTY,
			"a claim has failed, perhaps because a proxy or a full server cannot run or cancel the statements of this property",
			"In that case, raise the server's connection limit, or remove the property")
		.named("failed-claim");

	private static final Report NO_FUNCTIONS = new Report(Risk.DRIVER_SETTING, false, TerminationSettings.PROPERTY,
			"takeovers are off, so stalled holders block their keys: the database refuses advisory locks or GET_LOCK",
			"Allow these functions, or use an idle transaction timeout in place of the property")
		.named("refused-functions");

	private static final Report PGPOOL = new Report(Risk.DRIVER_SETTING, false, TerminationSettings.PROPERTY,
			"this instance ends no transaction, so stalled holders block their keys: Pgpool could take an ended "
					+ "connection for a shutdown, and detach the primary",
			"Use an idle transaction timeout in place of the property")
		.named("pgpool");

	private static final Report NO_SPARE_CONNECTION = new Report(Risk.DRIVER_SETTING, false,
			TerminationSettings.PROPERTY,
			"the library's spare connection has failed, so inner transactions with callbacks do without one for a minute",
			"Check the network, and the connection limits of the server and its proxy")
		.named("spare-connection");

	/** MySQL's errors for a full server, which the overdue statement receives. */
	private static final Set<Integer> NO_CONNECTION_TO_CANCEL = Set.of(1040, 1203, 1226);

	private final Reporter reporter;

	private final MarkSupport support = new MarkSupport();

	private volatile @Nullable Denial denial;

	private volatile boolean behindPgpool;

	private volatile boolean releasesEarly;

	TerminationRights(Reporter reporter) {
		this.reporter = reporter;
	}

	/** An unmet assumption would stop applications that run well without takeovers. */
	private static Report spared(String name, String reason, String remedy) {
		return new Report(Risk.DRIVER_SETTING, false, TerminationSettings.PROPERTY,
				"this instance is spared, so its stalled holders block their keys: " + reason, remedy)
			.named(name);
	}

	/** Return whether a session's driver tolerates that its connection is ended. */
	boolean survivesTermination(JdbcSession session) {
		return lacks(session, DriverSetting.FAILOVER, FAILOVER) && lacks(session, DriverSetting.REPLAY, FAILOVER);
	}

	/**
	 * Return whether it tolerates the timeout by which a successor notices a blockage.
	 */
	boolean survivesTimeout(JdbcSession session) {
		return lacks(session, DriverSetting.FATAL_TIMEOUT, FATAL_TIMEOUT);
	}

	/** Return whether a session's database has the functions for marks and gates. */
	boolean allowsMarks(MarkStatements statements, JdbcSession session) {
		Optional<RuntimeException> refusal = this.support.findRefusal(statements, session);
		refusal.ifPresent((error) -> this.reporter.report(NO_FUNCTIONS.on("The error is: " + reason(error))));
		return refusal.isEmpty();
	}

	/** Note that a statement with a mark has been refused. */
	void doubtMarks() {
		this.support.doubt();
	}

	/** Return whether a session's proxy tolerates a termination. Asks it. */
	boolean avoidsFailover(MarkStatements statements, JdbcSession session) {
		boolean endangered = statements.mayCauseFailover(session);
		this.behindPgpool = endangered;
		if (endangered) {
			this.reporter.report(PGPOOL);
		}
		return !endangered;
	}

	private boolean lacks(JdbcSession session, DriverSetting setting, Report report) {
		boolean present = setting.isIn(session.url());
		if (present) {
			this.reporter.report(report);
		}
		return !present;
	}

	static Assumption unknown(String reason) {
		return UNKNOWN.withEvidence(null, reason);
	}

	/** Ask the database. */
	Assumption check(MarkStatements statements, JdbcSession session) {
		if (this.releasesEarly) {
			return EARLY_RELEASE;
		}
		if (!survivesTermination(session)) {
			return unknown(FAILOVER.problem());
		}
		if (!allowsMarks(statements, session)) {
			return unknown(NO_FUNCTIONS.problem());
		}
		if (this.behindPgpool) {
			return unknown(PGPOOL.problem());
		}
		return revoked(statements, session).or(this::recentDenial)
			.orElseGet(() -> UNKNOWN.withEvidence(true, "for the connections of the same user"));
	}

	Optional<Assumption> recentDenial() {
		return Optional.ofNullable(this.denial)
			.filter((denied) -> !denied.forgotten().hasPassed())
			.map(Denial::assumption);
	}

	/** Remember an error if it is due to a missing right, and return whether it is. */
	boolean noteDenial(SQLException error, MarkStatements statements, JdbcSession session) {
		boolean filtered = UnusableTableException.isFiltered(error);
		if (!filtered && !statements.isDenied(error)) {
			return false;
		}
		String evidence = String.valueOf(error.getMessage()).replaceAll("\\s+", " ");
		Assumption unmet = filtered ? unmet(evidence, "Allow this statement in Druid's wall filter")
				: revoked(statements, session).orElseGet(() -> unmet(evidence, statements.grantForOtherUsers(session)));
		this.denial = new Denial(unmet, ClaimDeadline.after(DENIAL_MEMORY));
		return true;
	}

	/** Return the caller's exception for an error of a statement with a mark. */
	RuntimeException explain(FenceClaim claim, DataAccessException error) {
		if (error instanceof UnusableTableException || error instanceof UncategorizedSQLException) {
			doubtMarks();
		}
		// An aborted transaction and a pool's closed connection have no vendor code. A
		// read-only server would refuse a plain claim too
		int code = (error.getCause() instanceof SQLException sql
				&& !ConnectionErrors.isReadOnly(sql.getSQLState(), sql.getErrorCode())) ? sql.getErrorCode() : 0;
		return (NO_CONNECTION_TO_CANCEL.contains(code) || (code != 0 && error instanceof UncategorizedSQLException))
				? refusal(claim, error) : error;
	}

	/** Report a refusal by a proxy or a full server, once. */
	LockUnavailableException refusal(FenceClaim claim, DataAccessException error) {
		doubtMarks();
		String cause = "Lock %s could not be claimed: %s".formatted(LockRequest.describe(claim.resource()),
				reason(error));
		this.reporter.report(REFUSED.on(cause));
		LockUnavailableException refusal = new LockUnavailableException(cause + ". " + POSSIBLE_CAUSE, error, true);
		refusal.addSuppressed(new AlreadyLogged());
		return refusal;
	}

	static String reason(Exception error) {
		return String.valueOf(NestedExceptionUtils.getMostSpecificCause(error).getMessage()).replaceAll("\\s+", " ");
	}

	void reportFailedSpareConnection(Exception error) {
		this.reporter.report(NO_SPARE_CONNECTION.on("The error is: " + reason(error)));
	}

	/** A warning, because most callbacks do not write. */
	void reportUnprotectedCallbacks(LockLease lease) {
		this.reporter.report(TransactionReports.of(Risk.INNER_COMMIT, false, lease,
				"it has callbacks, such as after-commit listeners, and shares its lock with another thread's transaction. "
						+ "The library has no spare connection to keep the next holder from ending that transaction, so "
						+ "the callbacks' writes outside a transaction could overwrite the next holder's work",
				"Add REQUIRES_NEW to the listeners that write"));
	}

	/** Note that a transaction has returned its connection before it passed its gate. */
	void noteEarlyRelease() {
		this.releasesEarly = true;
	}

	boolean releasesEarly() {
		return this.releasesEarly;
	}

	void noteSuccess() {
		this.denial = null;
	}

	private static Optional<Assumption> revoked(MarkStatements statements, JdbcSession session) {
		List<String> missing = statements.missingGrants(session);
		return missing.isEmpty() ? Optional.empty()
				: Optional.of(unmet("a privilege has been revoked", String.join("; ", missing)));
	}

	private static Assumption unmet(String evidence, String remedy) {
		return UNKNOWN.withRisk(UNKNOWN.risk(), remedy).withEvidence(false, evidence);
	}

	private record Denial(Assumption assumption, ClaimDeadline forgotten) {
	}

}
