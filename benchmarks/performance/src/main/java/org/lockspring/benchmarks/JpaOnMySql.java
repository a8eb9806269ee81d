package org.lockspring.benchmarks;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Hibernate on MySQL, through Connector/J with its default settings. */
final class JpaOnMySql implements JobStack {

	static final int USERS = 50;

	private static final int COMPANIES = 10;

	@Override
	public List<JobContestant> contestants() {
		return List.of(JpaContestants.values());
	}

	@Override
	public String roundTrips() {
		return "round trips to MySQL";
	}

	@Override
	public String serverUrl(int port) {
		return url(port, "mysql");
	}

	@Override
	public String url(int port, String database) {
		return "jdbc:mysql://127.0.0.1:" + port + "/" + database + "?user=root";
	}

	@Override
	public List<String> otherTables() {
		return List.of("CREATE TABLE company (id BIGINT PRIMARY KEY, name VARCHAR(100) NOT NULL)",
				"CREATE TABLE users (id BIGINT PRIMARY KEY, name VARCHAR(100) NOT NULL, company_id BIGINT NOT NULL)",
				"CREATE TABLE user_roles (user_id BIGINT, role VARCHAR(100), PRIMARY KEY (user_id, role))",
				"INSERT INTO company VALUES " + IntStream.range(0, COMPANIES)
					.mapToObj((id) -> "(%d, 'Company %d')".formatted(id, id))
					.collect(Collectors.joining(", ")),
				"INSERT INTO users VALUES " + IntStream.range(0, USERS)
					.mapToObj((id) -> "(%d, 'User %d', %d)".formatted(id, id, id % COMPANIES))
					.collect(Collectors.joining(", ")),
				"INSERT INTO user_roles SELECT id, 'reader' FROM users UNION ALL SELECT id, 'editor' FROM users");
	}

	@Override
	public Map<String, String> durability() {
		return Map.of("SELECT @@innodb_flush_log_at_trx_commit", "1", "SELECT @@innodb_flush_method", "O_DIRECT",
				"SELECT @@log_bin", "1", "SELECT @@sync_binlog", "1");
	}

}
