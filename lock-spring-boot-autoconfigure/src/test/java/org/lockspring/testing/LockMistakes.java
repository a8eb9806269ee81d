package org.lockspring.testing;

import java.util.List;

import org.lockspring.assumption.LockAssumptions.Result;
import org.lockspring.assumption.internal.ListedMistakes;
import org.lockspring.backend.Assumption.Finding;
import org.lockspring.internal.report.Reporter;

import org.springframework.beans.factory.BeanFactory;

/** The mistakes of a reporter, as the endpoint lists them. */
public record LockMistakes(Reporter reporter) {

	public static LockMistakes warning() {
		return new LockMistakes(new Reporter(false, (risk, name) -> false));
	}

	public static LockMistakes failing() {
		return new LockMistakes(new Reporter(true, (risk, name) -> false));
	}

	public static LockMistakes of(BeanFactory application) {
		return new LockMistakes(application.getBean(Reporter.class));
	}

	/** Return the errors. */
	public List<Result> list() {
		return listWithSuspected().stream().filter((each) -> each.finding() == Finding.VIOLATED).toList();
	}

	public List<Result> listWithSuspected() {
		return ListedMistakes.of(this.reporter);
	}

}
