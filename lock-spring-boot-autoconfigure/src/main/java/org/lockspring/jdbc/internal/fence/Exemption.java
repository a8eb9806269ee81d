package org.lockspring.jdbc.internal.fence;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

import org.lockspring.jdbc.internal.JdbcSession;

/**
 * Keeps successors from ending a transaction while inner transactions of its thread
 * borrow its claim without a mark. Only that thread uses it.
 */
final class Exemption {

	private final MarkStatements statements;

	private final Mark mark;

	/** Each tells whether one inner transaction has returned its connection. */
	private final List<BooleanSupplier> inner = new ArrayList<>(2);

	Exemption(MarkStatements statements, Mark mark) {
		this.statements = statements;
		this.mark = mark;
	}

	/**
	 * Exempt the transaction until an inner one is over.
	 * @return {@code false} if it is too late for that
	 */
	boolean lastUntil(BooleanSupplier over, JdbcSession session) {
		if (this.inner.isEmpty() && !this.statements.exempt(session, this.mark)) {
			return false;
		}
		this.inner.add(over);
		return true;
	}

	/**
	 * Lift the exemption if all inner transactions are over, and return whether it did.
	 */
	boolean expire(JdbcSession session) {
		boolean over = this.inner.removeIf(BooleanSupplier::getAsBoolean) && this.inner.isEmpty();
		if (over) {
			this.statements.liftExemption(session, this.mark);
		}
		return over;
	}

}
