package org.lockspring.backend;

import java.util.Locale;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockMode;

/**
 * Something that a promise rests on.
 *
 * @param id a short name without blanks or commas, such as {@code redis-eviction}, by
 * which {@code lock.intended.unmet-assumption} accepts it
 * @param statement what must hold, one sentence without a period
 * @param finding whether it does, as far as the library can see
 * @param evidence what was seen, or why nothing could be; empty if there is nothing to
 * add
 * @param risk what can happen in the mode of the lock if it does not hold; may be empty
 * @param remedy what the operator can type to make it hold; may be empty
 * @param advisory whether another assumption that holds makes up for this one, so that no
 * promise depends on it at present
 * @since 0.1.0
 */
public record Assumption(String id, String statement, Finding finding, String evidence, String risk, String remedy,
		boolean advisory) {

	/**
	 * Create an assumption whose id is derived from its statement: the words before the
	 * first comma, colon or parenthesis, in lower case and joined by hyphens.
	 * @param statement what must hold
	 * @param finding whether it does
	 * @param evidence what was seen, or why nothing could be
	 * @param risk what can happen if it does not hold
	 * @param remedy what the operator can type to make it hold
	 * @param advisory whether another assumption makes up for this one
	 */
	public Assumption(String statement, Finding finding, String evidence, String risk, String remedy,
			boolean advisory) {
		this(idOf(statement), statement, finding, evidence, risk, remedy, advisory);
	}

	/**
	 * Create an assumption on which a promise depends, with a derived id.
	 * @param statement what must hold
	 * @param finding whether it does
	 * @param evidence what was seen, or why nothing could be
	 * @param risk what can happen if it does not hold
	 * @param remedy what the operator can type to make it hold
	 */
	public Assumption(String statement, Finding finding, String evidence, String risk, String remedy) {
		this(statement, finding, evidence, risk, remedy, false);
	}

	private static String idOf(String statement) {
		return statement.split("[,:(]", 2)[0].toLowerCase(Locale.ROOT)
			.replaceAll("[^\\p{L}\\p{N}]+", " ")
			.strip()
			.replace(' ', '-');
	}

	/**
	 * Return an assumption that cannot be checked from here.
	 * @param id its short name, which should never change
	 * @param statement what must hold
	 * @return an unchecked assumption
	 */
	public static Assumption unchecked(String id, String statement) {
		return new Assumption(id, statement, Finding.UNCHECKED, "", "", "", false);
	}

	/**
	 * Return an assumption that cannot be checked from here, with a derived id.
	 * @param statement what must hold
	 * @return an unchecked assumption
	 */
	public static Assumption unchecked(String statement) {
		return new Assumption(statement, Finding.UNCHECKED, "", "", "");
	}

	/**
	 * Return what a mode assumes of the application, whatever the store is.
	 * @param mode the mode
	 * @return an unchecked assumption
	 */
	public static Assumption ofApplication(LockMode mode) {
		return (mode == LockMode.EFFICIENCY)
				? unchecked("short-pauses", "No holder stalls for longer than its ttl or session")
					.withRisk("two callers run at once", "Set lock.ttl above the longest pause of the JVM")
				: unchecked("guarded-writes", "Every write that matters goes to a resource that checks the token")
					.withRisk("a holder that has stalled overwrites newer data",
							"Write in transactions of the guarded DataSource, or declare a FencingGuard bean");
	}

	/**
	 * Return this assumption with the result of a check.
	 * @param holds whether it holds; {@code null} if that cannot be known
	 * @param evidence what was seen, or why nothing could be
	 * @return another assumption
	 */
	public Assumption withEvidence(@Nullable Boolean holds, String evidence) {
		Finding result = (holds == null) ? Finding.UNCHECKED : holds ? Finding.HOLDS : Finding.VIOLATED;
		return new Assumption(this.id, this.statement, result, evidence, this.risk, this.remedy, this.advisory);
	}

	/**
	 * Return this assumption with its consequences.
	 * @param risk what can happen if it does not hold
	 * @param remedy what the operator can type to make it hold
	 * @return another assumption
	 */
	public Assumption withRisk(String risk, String remedy) {
		return new Assumption(this.id, this.statement, this.finding, this.evidence, risk, remedy, this.advisory);
	}

	/**
	 * Return this assumption as one of two, either of which keeps the promise.
	 * @param other the other assumption
	 * @return an assumption that is {@linkplain #advisory() advisory} if the other one is
	 * known to hold
	 */
	public Assumption orElse(Assumption other) {
		return new Assumption(this.id, this.statement, this.finding, this.evidence, this.risk, this.remedy,
				other.finding == Finding.HOLDS);
	}

	/**
	 * Return this assumption with the risk that a lock ends while its holder still runs.
	 * @param mode the mode of the lock
	 * @param remedy what the operator can type to make it hold
	 * @return another assumption
	 */
	public Assumption withEarlyEnd(LockMode mode, String remedy) {
		return withRisk((mode == LockMode.EFFICIENCY) ? "a lock ends early, and two callers run at once"
				: "a lock ends early, and the transactions of its holder are refused", remedy);
	}

	/**
	 * What the library saw of an assumption.
	 */
	public enum Finding {

		/**
		 * It was checked and holds.
		 */
		HOLDS,

		/**
		 * It was checked and does not hold.
		 */
		VIOLATED,

		/**
		 * It could not be checked.
		 */
		UNCHECKED

	}

}
