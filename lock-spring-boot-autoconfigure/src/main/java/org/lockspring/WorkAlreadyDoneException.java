package org.lockspring;

/**
 * The work is done once, or once in each period, and no further run is due. The method
 * did not run, and a later call for the same key and period will not run it either.
 * <p>
 * Usually, an earlier run has committed the work. With {@code repeatFailed = false}, that
 * run may also have failed or crashed, and with {@code fromNextTick}, the job may still
 * be waiting for its first tick. The outcome of {@link #getRun()} tells these cases
 * apart.
 * <p>
 * This is about the work of {@link #getRun()}. If the exception
 * {@linkplain #isFromInnerCall() stems from an inner call}, the work that the caller
 * asked for is not done.
 *
 * @since 0.1.0
 */
public class WorkAlreadyDoneException extends LockException {

	private final LockRun run;

	private final boolean fromInnerCall;

	/**
	 * Create an exception.
	 * @param run the run that has done the work
	 */
	public WorkAlreadyDoneException(LockRun run) {
		super(describe(run) + ((run.periodEnd() != null) ? ". The next period begins at " + run.periodEnd() : ""),
				null);
		this.run = run;
		this.fromInnerCall = false;
	}

	/**
	 * Create an exception for work that has failed because an inner call found its own
	 * work done.
	 * @param key the key of the work that has failed
	 * @param inner the exception of the inner call
	 */
	public WorkAlreadyDoneException(String key, WorkAlreadyDoneException inner) {
		super("The work of lock %s is NOT done, because a method that it calls threw an exception: %s"
			.formatted(LockRequest.describe(key), inner.getMessage()), inner);
		this.run = inner.getRun();
		this.fromInnerCall = true;
	}

	private static String describe(LockRun run) {
		String key = LockRequest.describe(run.key());
		return (run.outcome() == LockRun.Outcome.MISSED)
				? "The work of lock %s is not due: %s has closed this period without a run".formatted(key,
						run.instance())
				: "The work of lock %s runs only once, and %s has recorded it as %s: it started at %s and took %d ms"
					.formatted(key, run.instance(), run.outcome(), run.startedAt(), run.duration().toMillis());
	}

	/**
	 * Return the run that has kept the method from running.
	 * @return the run, with its time and its instance. With {@code repeatFailed = false},
	 * the outcome can be {@code FAILED} or {@code STARTED}. The outcome is {@code MISSED}
	 * if the work is not due in this period, as before the first tick of a new job
	 */
	public LockRun getRun() {
		return this.run;
	}

	/**
	 * Return whether this exception has passed through another method with {@code once}.
	 * The work of that method has failed, like after any other exception, so its caller
	 * must not report success.
	 * @return {@code false} if the outermost such method found its own work done
	 */
	public boolean isFromInnerCall() {
		return this.fromInnerCall;
	}

}
