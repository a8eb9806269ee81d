package org.lockspring.web.internal;

import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;

/** The problem detail of a busy lock. */
final class BusyProblem {

	private BusyProblem() {
	}

	/** Return the problem with a text for the end user. */
	static ProblemDetail of(String detail) {
		ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, detail);
		problem.setTitle("Resource busy");
		return problem;
	}

}
