package org.lockspring.core;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;

/**
 * Finds the participants that observe a lease. An observer that fails does not affect the
 * lock.
 */
final class LeaseObservers {

	private static final Log logger = LogFactory.getLog(LeaseObservers.class);

	private static final AtomicBoolean reported = new AtomicBoolean();

	private LeaseObservers() {
	}

	/**
	 * Begin to observe a caller.
	 * @param backend the name of the backend
	 * @return receives the events, and never throws
	 */
	static Consumer<LeaseEvent> observe(List<? extends LeaseParticipant> participants, LockRequest request,
			String backend) {
		Consumer<LeaseEvent> all = (event) -> {
		};
		for (LeaseParticipant participant : participants) {
			Consumer<LeaseEvent> observer = call(() -> participant.observe(request, backend));
			if (observer != null) {
				all = all.andThen((event) -> call(() -> {
					observer.accept(event);
					return null;
				}));
			}
		}
		return all;
	}

	private static <T> @Nullable T call(Supplier<@Nullable T> observer) {
		try {
			return observer.get();
		}
		catch (RuntimeException | Error ex) {
			if (!reported.getAndSet(true)) {
				logger.warn("A lock observer failed, so metrics or traces may be wrong. The locks are not affected. "
						+ "Further failures are logged at DEBUG", ex);
			}
			else {
				logger.debug("A lock observer failed", ex);
			}
			return null;
		}
	}

}
