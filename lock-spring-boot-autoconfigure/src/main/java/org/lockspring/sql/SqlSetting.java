package org.lockspring.sql;

import org.jspecify.annotations.Nullable;

/**
 * The settings of a server that the guarantees rest on. Later versions may add constants.
 *
 * @since 0.1.0
 */
public enum SqlSetting {

	/** Committed data survives a crash. */
	DURABILITY,

	/** The server ends a transaction whose client does nothing. */
	IDLE_TIMEOUT,

	/** No standby lacks committed data. */
	REPLICATION;

	/**
	 * The state of a setting on one server.
	 *
	 * @param holds whether it is safe; {@code null} if that is not known
	 * @param evidence the names and values; may be empty
	 * @param remedy the statements that make it safe on this server; may be empty
	 */
	public record Finding(@Nullable Boolean holds, String evidence, String remedy) {

		/** Nothing is known. */
		public static final Finding UNKNOWN = new Finding(null, "", "");

	}

}
