package org.lockspring.annotation.internal.cron;

import java.time.Instant;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockNotAcquiredException;
import org.lockspring.annotation.internal.call.ScheduledCall;
import org.lockspring.annotation.internal.method.LockedMethod;

/** A tick that this instance runs, and gives back if its method does not start. */
record TakenTick(LockedMethod method, Instant tick, TickEntry entry) {

	private static final Log logger = LogFactory.getLog(TakenTick.class);

	/** Run the part of the call that belongs to this thread. */
	<E extends Throwable> @Nullable Object follow(Call<E> call) throws E {
		ScheduledCall followed = ScheduledCall.follow(this.method);
		boolean failed = true;
		try (followed) {
			Object result = call.proceed();
			failed = false;
			return result;
		}
		catch (LockNotAcquiredException ex) {
			if (followed.mayHaveStarted(true)) {
				throw ex;
			}
			logger.warn("%s has not run its tick of %s. %s".formatted(this.method, this.tick, ex.getMessage()));
			return null;
		}
		finally {
			if (!followed.mayHaveStarted(failed)) {
				giveBack();
			}
		}
	}

	/** The instance that holds the lock for another job may have this tick next. */
	private void giveBack() {
		try {
			this.entry.giveBack();
		}
		catch (RuntimeException ex) {
			logger.debug(this.method + " has not started, and cannot give its tick back", ex);
		}
	}

	interface Call<E extends Throwable> {

		@Nullable Object proceed() throws E;

	}

}
