package org.lockspring.jdbc.internal.fence;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.internal.Memo;
import org.lockspring.jdbc.internal.JdbcSession;
import org.lockspring.jdbc.internal.LostTransactions;

import org.springframework.dao.TransientDataAccessException;

/**
 * Chooses the time with which a claim stamps its row on MySQL and MariaDB. The usual one
 * is the start of the statement, but {@link OlderWrites} needs a time after its wait.
 */
public final class InnoDbStamps {

	private static final Log logger = LogFactory.getLog(InnoDbStamps.class);

	private static final String USUAL = "{time}";

	/** By URL, because a router has several databases. */
	private final Map<String, String> databases = new ConcurrentHashMap<>();

	/** Return the expression for a session's server. Asks it the first time. */
	String expression(JdbcSession session) {
		return session.isInnoDb() ? Memo.in(this.databases, session.url(), (url) -> ask(session)) : USUAL;
	}

	/** A replica that repeats statements would get another time from SYSDATE. */
	private static String ask(JdbcSession session) {
		try {
			return session.query("SHOW VARIABLES LIKE 'binlog_format'")
				.stream()
				.anyMatch((row) -> row.text(1).equalsIgnoreCase("STATEMENT")) ? USUAL : "SYSDATE(6)";
		}
		catch (RuntimeException ex) {
			if (ex instanceof TransientDataAccessException || LostTransactions.isDisconnection(ex)) {
				throw ex;
			}
			logger.debug("The database does not tell the format of its binary log", ex);
			return USUAL;
		}
	}

}
