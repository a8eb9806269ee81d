package org.lockspring.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings that change what fencing may do, as the driver shows them. */
public enum DriverSetting {

	/**
	 * MariaDB's driver takes one ended connection for a dead server, and moves to another
	 * host, if it knows one. In the mode for Aurora, it finds the others itself.
	 */
	FAILOVER("jdbc:mariadb:(?:aurora:|[a-z-]+://[^?]*,)"),

	/** It sends a lost transaction again, and ignores the update counts. */
	REPLAY("jdbc:mariadb:[a-z-]+://.*[?&]transactionReplay=true"),

	/** MySQL's driver closes the connection instead of cancelling a statement. */
	FATAL_TIMEOUT("jdbc:mysql.*[?&]queryTimeoutKillsConnection=(?i:true|yes)");

	private final Pattern url;

	DriverSetting(String url) {
		this.url = Pattern.compile(url);
	}

	/** Return the settings of a connection's driver. Sends nothing. */
	public static Set<DriverSetting> of(Connection connection) throws SQLException {
		// MariaDB's driver shows its separate properties in its URL, and MySQL's does not
		String url = ConnectionWrapper.beneath(connection).getMetaData().getURL() + "&queryTimeoutKillsConnection="
				+ DriverSessions.property(connection, "queryTimeoutKillsConnection");
		return Stream.of(values()).filter((setting) -> setting.isIn(url)).collect(Collectors.toSet());
	}

	public boolean isIn(String url) {
		return this.url.matcher(url).lookingAt();
	}

}
