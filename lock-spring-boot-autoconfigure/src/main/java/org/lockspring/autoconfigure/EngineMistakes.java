package org.lockspring.autoconfigure;

import java.util.List;

import org.lockspring.assumption.LockMistakes;
import org.lockspring.core.LeaseParticipant;
import org.lockspring.internal.Gap;
import org.lockspring.internal.GapListener;
import org.lockspring.internal.MistakeListener;

import org.springframework.aop.framework.AopInfrastructureBean;

/** Passes the findings of the lower layers to {@link LockMistakes}. */
record EngineMistakes(LockMistakes mistakes,
		Intentions intentions) implements LeaseParticipant, MistakeListener, GapListener, AopInfrastructureBean {

	@Override
	public void report(String subject, String problem, String remedy) {
		this.mistakes.report(subject, problem, remedy);
	}

	@Override
	public void report(Gap gap) {
		if (isIntended(gap.names())) {
			return;
		}
		String remedy = gap.remedy() + ". If this is intended, add '" + gap.names().get(0)
				+ "' to lock.intended.unprotected";
		if (gap.certain()) {
			this.mistakes.report(gap.subject(), gap.problem(), remedy);
		}
		else {
			this.mistakes.suspect(gap.subject(), gap.problem(), remedy);
		}
	}

	@Override
	public boolean isIntended(List<String> names) {
		return names.stream().anyMatch(this.intentions::coversGap);
	}

}
