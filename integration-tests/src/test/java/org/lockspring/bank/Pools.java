package org.lockspring.bank;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.metrics.IMetricsTracker;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Default pools of HikariCP, whose timeouts are violations. */
final class Pools {

	private Pools() {
	}

	static HikariDataSource of(DriverManagerDataSource database, Outcomes outcomes) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(database.getUrl());
		pool.setUsername(database.getUsername());
		pool.setPassword(database.getPassword());
		pool.setMetricsTrackerFactory((name, statistics) -> new IMetricsTracker() {

			@Override
			public void recordConnectionTimeout() {
				outcomes.starved(name);
			}

		});
		return pool;
	}

}
