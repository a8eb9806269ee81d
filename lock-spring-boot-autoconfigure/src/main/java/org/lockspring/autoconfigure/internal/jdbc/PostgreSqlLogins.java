package org.lockspring.autoconfigure.internal.jdbc;

import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import com.zaxxer.hikari.HikariConfig;
import org.lockspring.jdbc.internal.JdbcSession;

/**
 * Limits the logins of a copied pool. PostgreSQL's driver ignores the limit that HikariCP
 * gives to all drivers, and HikariCP opens one connection at a time, so a login without a
 * response would block the pool for good.
 */
final class PostgreSqlLogins {

	private static final Pattern URL = Pattern.compile("jdbc:(?:p6spy:|otel:)?postgresql:([^?]*)");

	private static final String LOGIN_TIMEOUT = "loginTimeout";

	/** In seconds. It is also the driver's default for reaching one host. */
	private static final int LEAST_TIMEOUT = 10;

	private PostgreSqlLogins() {
	}

	/**
	 * Set the driver's {@code loginTimeout}, unless the application has done so.
	 * @param timeout how long the locks wait for a connection
	 */
	static void limit(HikariConfig pool, Duration timeout) {
		Matcher url = URL.matcher(String.valueOf(pool.getJdbcUrl()));
		DriverProperties driver = new DriverProperties(pool);
		if (!url.lookingAt() || !driver.areUsed() || driver.get(LOGIN_TIMEOUT) != null) {
			return;
		}
		String connect = String.valueOf(driver.get("connectTimeout"));
		long perHost = Math.max(Math.max(LEAST_TIMEOUT, JdbcSession.seconds(timeout)),
				connect.matches("\\d{1,9}") ? Integer.parseInt(connect) : 0);
		// The limit covers all hosts, and the last must be reached if the others are gone
		long hosts = url.group(1).split(",", -1).length;
		driver.add(Map.of(LOGIN_TIMEOUT, Long.toString(perHost * hosts)));
	}

}
