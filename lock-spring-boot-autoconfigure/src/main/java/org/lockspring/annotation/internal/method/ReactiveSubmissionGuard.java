package org.lockspring.annotation.internal.method;

import org.lockspring.core.ReactiveLockTemplate;
import reactor.core.publisher.Flux;

/** The part of a {@link SubmissionGuard} that needs Reactor, which is optional. */
public interface ReactiveSubmissionGuard {

	/** Return a publisher that subscribes to the rest of a call, or refuses it. */
	Flux<Object> pass(ReactiveLockTemplate template, LockKeyExpression.Root call, Flux<Object> rest);

}
