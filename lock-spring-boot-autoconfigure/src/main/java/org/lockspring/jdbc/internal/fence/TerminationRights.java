package org.lockspring.jdbc.internal.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.LockUnavailableException;
import org.lockspring.backend.Assumption;
import org.lockspring.internal.Memo;
import org.lockspring.internal.report.AlreadyLogged;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;
import org.lockspring.jdbc.internal.DriverSetting;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.UnusableTableException;
import org.lockspring.sql.internal.ConnectionErrors;
import org.lockspring.sql.internal.FenceClaim;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.UncategorizedSQLException;

/** What is known about whether connections may be ended. */
final class TerminationRights {

	static final String POSSIBLE_CAUSE = "The statement may be one that only " + TerminationSettings.PROPERTY
			+ " needs. Set that to false to find out";

	private static final Assumption UNKNOWN = Assumption
		.unchecked("takeover-rights", "The database user may end the connection of a stalled holder")
		.withRisk("a holder that stalls inside a transaction blocks its keys", "");

	private static final Assumption EARLY_RELEASE = unmet(
			"this instance returns connections to the pool during the commit, so their next user could be ended instead",
			"Remove hibernate.connection.handling_mode, or use an idle transaction timeout in place of "
					+ TerminationSettings.PROPERTY);

	/** Only a termination shows whether another user's connection can be ended. */
	private static final Duration DENIAL_MEMORY = Duration.ofHours(1);

	private static final Report REFUSED = new Report(Risk.DRIVER_SETTING, false, TerminationSettings.PROPERTY,
			"a claim has failed, perhaps because a proxy or a full server cannot run or cancel the statements of this property",
			"In that case, raise the server's connection limit, or set the property to false")
		.named("failed-claim");

	/** MySQL's errors for a full server, which the overdue statement receives. */
	private static final Set<Integer> NO_CONNECTION_TO_CANCEL = Set.of(1040, 1203, 1226);

	private final Reporter reporter;

	/** Whether the application has asked for takeovers, and so vouches for its route. */
	private final boolean requested;

	private final TakeoverObstacles obstacles;

	private final MarkSupport support;

	/** The settings of the driver, by URL. */
	private final Map<String, Set<DriverSetting>> drivers = new ConcurrentHashMap<>();

	private volatile @Nullable Denial denial;

	private volatile boolean behindPgpool;

	private volatile boolean releasesEarly;

	TerminationRights(Reporter reporter, boolean requested, SecondConnections spare) {
		this.reporter = reporter;
		this.requested = requested;
		this.obstacles = new TakeoverObstacles(reporter, requested);
		this.support = new MarkSupport(this.obstacles, requested ? null : spare);
	}

	boolean areRequested() {
		return this.requested;
	}

	TakeoverObstacles obstacles() {
		return this.obstacles;
	}

	/** Return whether a session's driver tolerates that its connection is ended. */
	boolean survivesTermination(JdbcSession session) {
		return lacks(session, DriverSetting.FAILOVER, TakeoverObstacles.FAILOVER)
				&& lacks(session, DriverSetting.REPLAY, TakeoverObstacles.FAILOVER);
	}

	/**
	 * Return whether it tolerates the timeout by which a successor notices a blockage.
	 */
	boolean survivesTimeout(JdbcSession session) {
		return lacks(session, DriverSetting.FATAL_TIMEOUT, TakeoverObstacles.FATAL_TIMEOUT);
	}

	/** Return whether a session's database and route allow marks and gates. */
	boolean allowsMarks(MarkStatements statements, JdbcSession session) {
		return this.support.allows(statements, session);
	}

	/** Note that a statement with a mark has been refused. */
	void doubtMarks() {
		this.support.doubt();
	}

	/**
	 * Return whether a termination may be sent on a session. Asks again, because a URL
	 * can have several routes.
	 */
	boolean mayTerminateOn(MarkStatements statements, JdbcSession session) {
		Optional<Report> proxy = (this.requested && !statements.mayCauseFailover()) ? Optional.empty()
				: statements.findProxy(session);
		this.behindPgpool = proxy.filter(TakeoverObstacles.PGPOOL::equals).isPresent();
		proxy.ifPresent(this.obstacles::found);
		return proxy.isEmpty();
	}

	private boolean lacks(JdbcSession session, DriverSetting setting, Report report) {
		boolean present = Memo.in(this.drivers, session.url(), (absent) -> session.withConnection(DriverSetting::of))
			.contains(setting);
		if (present) {
			this.obstacles.found(report);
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
			return unknown(TakeoverObstacles.FAILOVER.problem());
		}
		if (!allowsMarks(statements, session)) {
			return unknown(TakeoverObstacles.NO_FUNCTIONS.problem());
		}
		if (this.behindPgpool) {
			return unknown(TakeoverObstacles.PGPOOL.problem());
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
				TakeoverObstacles.reason(error));
		this.reporter.report(REFUSED.on(cause));
		LockUnavailableException refusal = new LockUnavailableException(cause + ". " + POSSIBLE_CAUSE, error, true);
		refusal.addSuppressed(new AlreadyLogged());
		return refusal;
	}

	/** Note that a transaction has returned its connection before it passed its gate. */
	void noteEarlyRelease() {
		this.releasesEarly = true;
		// Otherwise, an assumption shows it
		if (!this.requested) {
			this.obstacles.found(TakeoverObstacles.EARLY_RELEASE);
		}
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
