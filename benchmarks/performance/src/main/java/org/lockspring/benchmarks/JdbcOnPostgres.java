package org.lockspring.benchmarks;

import java.util.List;
import java.util.Map;

/** {@code JdbcTemplate} on PostgreSQL. */
final class JdbcOnPostgres implements JobStack {

	/** The driver sends BEGIN together with the next statement. */
	static final String ROUND_TRIPS = "round trips to PostgreSQL";

	@Override
	public List<JobContestant> contestants() {
		return List.of(JobContestants.values());
	}

	@Override
	public String roundTrips() {
		return ROUND_TRIPS;
	}

	@Override
	public String serverUrl(int port) {
		return url(port, "postgres");
	}

	@Override
	public String url(int port, String database) {
		return "jdbc:postgresql://127.0.0.1:" + port + "/" + database + "?user=postgres";
	}

	@Override
	public List<String> otherTables() {
		return List.of("CREATE TABLE account_fence (id BIGINT PRIMARY KEY, token BIGINT NOT NULL)",
				"INSERT INTO account_fence SELECT id, 0 FROM account");
	}

	@Override
	public Map<String, String> durability() {
		return Map.of("SHOW fsync", "on", "SHOW synchronous_commit", "on");
	}

}
