package org.lockspring.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

import org.jspecify.annotations.Nullable;
import org.lockspring.backend.Assumption;
import org.lockspring.internal.base.jdbc.TerminationSettings;

/** What is known about whether connections may be ended. */
final class TerminationRights {

	private static final Assumption UNKNOWN = Assumption
		.unchecked("The database user may end the connection of a stalled holder")
		.withRisk("a holder that stalls inside a transaction blocks its keys", "");

	private static final Assumption EARLY_RELEASE = unmet(
			"this instance returns connections to the pool during the commit, so their next user could be ended instead",
			"Remove hibernate.connection.handling_mode, or use an idle transaction timeout in place of "
					+ TerminationSettings.PROPERTY);

	/** Only a termination shows whether another user's connection can be ended. */
	private static final Duration DENIAL_MEMORY = Duration.ofHours(1);

	private volatile @Nullable Denial denial;

	private volatile boolean releasesEarly;

	static Assumption unknown(String reason) {
		return UNKNOWN.withEvidence(null, reason);
	}

	/** Ask the database. */
	Assumption check(MarkStatements statements, JdbcSession session) {
		if (this.releasesEarly) {
			return EARLY_RELEASE;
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
