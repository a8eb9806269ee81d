package org.lockspring.core.internal.lease;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;

/**
 * Finds the participants that observe a lease. An observer that fails does not affect the
 * lock.
 */
public final class LeaseObservers implements Consumer<LeaseEvent> {

	private static final Log logger = LogFactory.getLog(LeaseObservers.class);

	private static final AtomicBoolean reported = new AtomicBoolean();

	private final List<Consumer<LeaseEvent>> observers = new ArrayList<>(0);

	private LeaseObservers() {
	}

	/**
	 * Begin to observe a caller.
	 * @param backend the name of the backend
	 * @return receives the events, and never throws
	 */
	public static Consumer<LeaseEvent> observe(List<? extends LeaseParticipant> participants, LockRequest request,
			String backend) {
		LeaseObservers all = new LeaseObservers();
		for (LeaseParticipant participant : participants) {
			Consumer<LeaseEvent> observer = call(() -> participant.observe(request, backend));
			if (observer != null) {
				all.observers.add(observer);
			}
		}
		return all;
	}

	static boolean isEmpty(Consumer<LeaseEvent> observer) {
		return observer instanceof LeaseObservers all && all.observers.isEmpty();
	}

	@Override
	public void accept(LeaseEvent event) {
		for (Consumer<LeaseEvent> observer : this.observers) {
			run(() -> observer.accept(event));
		}
	}

	private static void run(Runnable observer) {
		call(() -> {
			observer.run();
			return null;
		});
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
