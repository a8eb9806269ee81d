package org.lockspring.jdbc.internal.fence;

import java.util.List;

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
public record SenderOnlyGuard(JdbcFencingGuard database,
		FencingGuards guards) implements FencingGuard, AutoCloseable, AopInfrastructureBean {

	/** Return whether the application has this guard, and no other. */
	public static boolean isAlone(ObjectProvider<FencingGuard> guards) {
		List<FencingGuard> all = guards.stream().toList();
		return all.size() == 1 && all.get(0) instanceof SenderOnlyGuard;
	}

	@Override
	public void claim(String resource, FencingToken token) {
	}

	@Override
	public FencingGuard forSenders() {
		return this.guards.checksSenders(this.database) ? this.database.forSenders() : this;
	}

	public void requireTable() {
		this.database.requireTable();
	}

	@Override
	public void close() {
		this.database.close();
	}

}
