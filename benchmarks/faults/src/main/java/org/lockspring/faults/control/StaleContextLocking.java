package org.lockspring.faults.control;

import org.lockspring.LockRequest;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.core.LockBackends;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.core.internal.hook.Admission;
import org.lockspring.jpa.internal.PersistenceContextRefresh;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Lazy;
import org.springframework.stereotype.Component;

/**
 * Our locks with their fence, but a persistence context keeps what it has read before the
 * lock was acquired.
 */
@Lazy
@Component("control-stale-context")
class StaleContextLocking extends TemplateLocking {

	StaleContextLocking(LockBackends backends, LockSettings settings, ObjectProvider<LeaseParticipant> participants) {
		super(new LockTemplate(backends, settings,
				participants.orderedStream().map(StaleContextLocking::withoutRefresh).toList()));
	}

	private static LeaseParticipant withoutRefresh(LeaseParticipant participant) {
		return (participant instanceof PersistenceContextRefresh refresh) ? new LeaseParticipant() {

			@Override
			public void acquiring(LockRequest request) {
				refresh.acquiring(request, Admission.PLAIN);
			}

		} : participant;
	}

}
