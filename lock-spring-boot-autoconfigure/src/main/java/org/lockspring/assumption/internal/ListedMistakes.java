package org.lockspring.assumption.internal;

import java.util.List;
import java.util.Map;

import org.lockspring.assumption.LockAssumptions.Result;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

/** Shows mistakes among the assumptions. The finding of a warning is unchecked. */
public final class ListedMistakes {

	private static final int MAX_LISTED = 1000;

	private ListedMistakes() {
	}

	/** Return the first 1,000, in the order in which they were found. */
	public static List<Result> of(Reporter reporter) {
		// LockAssumptions lists unmet assumptions itself, with their current evidence
		return reporter.reports()
			.stream()
			.filter((report) -> report.risk() != Risk.UNMET_ASSUMPTION)
			.limit(MAX_LISTED)
			.map((report) -> new Result("mistake", report.risk().id(), report.statement(),
					report.error() ? Finding.VIOLATED : Finding.UNCHECKED, "", Map.of(), report.choices(), false))
			.toList();
	}

}
