package org.lockspring.autoconfigure;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.lockspring.fencing.FencingGuard;
import org.lockspring.fencing.FencingToken;
import org.lockspring.jdbc.JdbcFencingGuard;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Guards the database of an application whose own locks belong to transactions. Nobody
 * can overtake their holders, so only the tokens of senders are claimed, and the table is
 * optional.
 */
final class SenderOnlyGuard implements FencingGuard, AutoCloseable, AopInfrastructureBean {

	private static final Log logger = LogFactory.getLog(SenderOnlyGuard.class);

	private final JdbcFencingGuard database;

	private final AtomicBoolean reported = new AtomicBoolean();

	private final ReadOnlyExemption readOnly = new ReadOnlyExemption();

	private volatile boolean hasTable;

	SenderOnlyGuard(JdbcFencingGuard database) {
		this.database = database;
	}

	/** Return whether the application has this guard, and no other. */
	static boolean isAlone(ObjectProvider<FencingGuard> guards) {
		List<FencingGuard> all = guards.stream().toList();
		return all.size() == 1 && all.get(0) instanceof SenderOnlyGuard;
	}

	@Override
	public void claim(String resource, FencingToken token) {
	}

	@Override
	public FencingGuard forSenders() {
		if (this.hasTable || this.database.hasTable()) {
			this.hasTable = true;
			return this.readOnly.appliesTo(this.database) ? this : this.database.forSenders();
		}
		// Earlier releases need no table here. After an upgrade, a refusal would reject
		// every message
		if (!this.reported.getAndSet(true)) {
			logger.warn("The fencing tokens of senders are not checked in the database, because "
					+ this.database.describeMissingTable("a sender that has lost its lock can still write"));
		}
		return this;
	}

	void requireTable() {
		this.database.requireTable();
	}

	@Override
	public void close() {
		this.database.close();
	}

}
