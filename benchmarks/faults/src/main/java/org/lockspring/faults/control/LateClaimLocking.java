package org.lockspring.faults.control;

import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.transaction.internal.fence.TransactionFence;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Lazy;
import org.springframework.stereotype.Component;

/**
 * Our locks, whose fence hears of transactions, but not of acquisitions: it claims only
 * when a transaction begins.
 */
@Lazy
@Component("control-late-claim")
class LateClaimLocking extends TemplateLocking {

	LateClaimLocking(LockBackends backends, LockSettings settings, ObjectProvider<LeaseParticipant> participants) {
		super(new LockTemplate(backends, settings,
				participants.orderedStream()
					.filter((participant) -> !(participant instanceof TransactionFence))
					.toList()));
	}

}
