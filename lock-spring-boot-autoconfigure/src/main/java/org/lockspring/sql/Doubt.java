package org.lockspring.sql;

import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Risk;

/**
 * A reason why a server may not behave as its dialect expects.
 *
 * @param name declares it as intended
 * @param problem what differs and its consequence, without the last period
 * @param remedy one or more sentences without the last period
 */
record Doubt(String name, String problem, String remedy) {

	static Doubt keysCollide(String name, String cause, String remedy) {
		return new Doubt(name, cause
				+ ", so different keys can share one row. They then block each other, and 'once' skips work that is not done",
				remedy);
	}

	/**
	 * Only the operator knows whether it matters, as with a cluster that has one writer.
	 */
	Report report() {
		return new Report(Risk.UNKNOWN_SERVER, false, "The database of the locks", this.problem, this.remedy)
			.named(this.name);
	}

}
