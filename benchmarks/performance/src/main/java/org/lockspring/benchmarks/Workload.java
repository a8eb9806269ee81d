package org.lockspring.benchmarks;

import java.util.List;

/**
 * One kind of use that is measured.
 */
interface Workload {

	/**
	 * Return the id by which results and {@code -Dbenchmarks.only} know it.
	 */
	String id();

	/**
	 * Return what is measured, as a heading.
	 */
	String title();

	/**
	 * Return the metric that is worth a chart; empty if there is none.
	 */
	default String charted() {
		return "";
	}

	/**
	 * Return the headings of the columns that name a contestant. If there are several,
	 * its name consists of their cells.
	 */
	default List<String> labels() {
		return List.of("");
	}

	void run(Session session) throws Exception;

}
