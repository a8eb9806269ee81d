package org.lockspring.autoconfigure.internal.test;

import org.lockspring.memory.LockFaults;
import org.lockspring.once.internal.MemoryRunStore;

import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.support.AbstractTestExecutionListener;

/** Resets the locks after each test whose context has {@link Locks}. */
final class ResetLocksListener extends AbstractTestExecutionListener {

	/**
	 * Listeners end a test in reverse order. This one follows the end of the test's
	 * transaction (4000), which releases locks, and precedes @DirtiesContext (3000).
	 */
	@Override
	public int getOrder() {
		return 3500;
	}

	@Override
	public void afterTestMethod(TestContext test) {
		if (test.hasApplicationContext()) {
			test.getApplicationContext().getBeansOfType(Locks.class, false, false).values().forEach(Locks::reset);
		}
	}

	record Locks(ObjectProvider<LockFaults> faults,
			ObjectProvider<MemoryRunStore> runs) implements AopInfrastructureBean {

		void reset() {
			this.faults.ifAvailable(LockFaults::reset);
			this.runs.ifAvailable(MemoryRunStore::clear);
		}

	}

}
