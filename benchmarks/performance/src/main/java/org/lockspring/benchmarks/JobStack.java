package org.lockspring.benchmarks;

import java.util.List;
import java.util.Map;

/** The database of a whole job, and the contestants that use it. */
interface JobStack {

	List<JobContestant> contestants();

	/** Return the name of the metric that counts the round trips to the database. */
	String roundTrips();

	/** Return the URL of a database that every server has. */
	String serverUrl(int port);

	String url(int port, String database);

	/** Return the statements that add what the jobs need besides their accounts. */
	List<String> otherTables();

	/** Return queries for settings, and their results if commits wait for the disk. */
	Map<String, String> durability();

}
