package org.lockspring.web.internal.submission;

import org.lockspring.annotation.internal.call.ReactiveLocking;
import org.lockspring.annotation.internal.method.LockedMethod;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Stops the application at startup if a
 * {@link org.lockspring.annotation.RejectDuplicates} cannot find its request.
 */
public final class LockSubmissionCheck {

	private LockSubmissionCheck() {
	}

	public static void check(BeanFactory beanFactory, LockedMethod method) {
		if (method.guard() != null && !method.isReactive()
				&& ClassUtils.isPresent("reactor.core.publisher.Flux", LockSubmissionCheck.class.getClassLoader())
				&& ReactiveLocking.findsHeaders(beanFactory)) {
			throw method.refuse("in Spring WebFlux, @RejectDuplicates finds the request only for a reactive method",
					"Return a Mono, or let the function suspend");
		}
	}

}
