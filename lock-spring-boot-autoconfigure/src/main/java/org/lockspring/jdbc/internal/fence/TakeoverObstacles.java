package org.lockspring.jdbc.internal.fence;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.core.NestedExceptionUtils;

/**
 * Tells the application what prevents its takeovers. That is a warning only if it has
 * asked for them. Otherwise, it is an INFO, until a key is blocked.
 */
final class TakeoverObstacles {

	static final Report FAILOVER = spared("failover",
			"in its failover modes, MariaDB's driver would take an ended connection for a dead server, and write to "
					+ "another one or replay the transaction",
			"For takeovers, use a URL without transactionReplay, and with one host, whose address follows the primary");

	static final Report FATAL_TIMEOUT = spared("query-timeout",
			"with queryTimeoutKillsConnection, the next holder would lose its connection after a second",
			"Remove that setting from the URL and the driver's properties");

	static final Report NO_FUNCTIONS = off("refused-functions", "the database refuses advisory locks or GET_LOCK",
			"Allow these functions, or use an idle transaction timeout");

	static final Report PGPOOL = off("pgpool",
			"Pgpool could take an ended connection for a shutdown, and detach the primary",
			"Use an idle transaction timeout");

	static final Report PROXY = off("proxy",
			"the driver and the server have different ids for a connection, so a proxy could let KILL end the wrong one",
			"Connect directly, or use an idle transaction timeout");

	static final Report UNKNOWN_ROUTE = off("unknown-route", "the database does not tell whether a proxy is in use",
			"Connect directly, or use an idle transaction timeout");

	static final Report NO_COPY = off("no-copy",
			"the connection pool cannot be copied, so the library has no spare connections",
			"Use HikariCP, or an idle transaction timeout");

	static final Report EARLY_RELEASE = spared("early-release",
			"it returns connections to the pool during the commit, so their next user could be ended instead",
			"Remove hibernate.connection.handling_mode, or use an idle transaction timeout");

	private static final Report NO_SPARE_CONNECTION = of("spare-connection",
			"the library's spare connection has failed, so inner transactions with callbacks do without one for a minute",
			"Check the network, and the connection limits of the server and its proxy");

	/** Applications select these messages by the name of the public class. */
	private static final Log logger = LogFactory.getLog("org.lockspring.jdbc.JdbcFencingGuard");

	private final Reporter reporter;

	private final boolean requested;

	private final Set<String> logged = ConcurrentHashMap.newKeySet();

	private volatile @Nullable Report latest;

	TakeoverObstacles(Reporter reporter, boolean requested) {
		this.reporter = reporter;
		this.requested = requested;
	}

	/** An unmet assumption would stop applications that run well without takeovers. */
	private static Report of(String name, String problem, String remedy) {
		return new Report(Risk.DRIVER_SETTING, false, TerminationSettings.PROPERTY, problem, remedy).named(name);
	}

	private static Report spared(String name, String reason, String remedy) {
		return of(name, "this instance is spared, so its stalled holders block their keys: " + reason, remedy);
	}

	private static Report off(String name, String reason, String remedy) {
		return of(name, "takeovers are off, so stalled holders block their keys: " + reason, remedy);
	}

	static String reason(Exception error) {
		return String.valueOf(NestedExceptionUtils.getMostSpecificCause(error).getMessage()).replaceAll("\\s+", " ");
	}

	void found(Report obstacle) {
		this.latest = obstacle;
		tell(obstacle);
	}

	/** Note that a database has passed its probe. */
	void foundNone() {
		this.latest = null;
		if (!this.requested && this.logged.add("")) {
			logger.info("The route to the database is safe for takeovers: the next holder of a lock may end the "
					+ "connection of a stalled one (" + TerminationSettings.PROPERTY + ")");
		}
	}

	void spareConnectionFailed(Exception error) {
		tell(NO_SPARE_CONNECTION.on("The error is: " + reason(error)));
	}

	/** Describe the latest obstacle, for the message about a blocked key. */
	Optional<String> describeLatest() {
		return Optional.ofNullable(this.latest).map(TakeoverObstacles::describe);
	}

	private void tell(Report obstacle) {
		if (this.requested) {
			this.reporter.report(obstacle);
		}
		else if (this.logged.add(obstacle.problem())) {
			logger.info(describe(obstacle));
		}
	}

	private static String describe(Report obstacle) {
		return Stream.of(obstacle.statement(), obstacle.occasion(), obstacle.remedy())
			.filter((sentence) -> !sentence.isEmpty())
			.collect(Collectors.joining(". "));
	}

}
