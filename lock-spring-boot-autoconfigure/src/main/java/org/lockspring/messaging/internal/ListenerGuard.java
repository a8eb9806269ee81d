package org.lockspring.messaging.internal;

import java.util.List;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.lockspring.internal.report.Report;
import org.lockspring.internal.report.Reporter;
import org.lockspring.internal.report.Risk;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides what becomes of the messages of one consumer that a lock has ended. The
 * consumer calls {@link #begin} and {@link #end} around the listener, and then asks about
 * that delivery.
 */
public final class ListenerGuard implements AutoCloseable {

	private static final Log logger = LogFactory.getLog(ListenerGuard.class);

	/** Brief waits are normal: the fifth pause ends after 1.5 seconds. */
	private static final int QUIET_PAUSES = 5;

	private static final int PAUSES_PER_WARNING = 60;

	private final String sources;

	private final Class<? extends Throwable> wrapper;

	private final RefusalPause pause;

	private final Reporter reporter;

	private final UnfinishedRuns unfinished;

	private final IntConsumer keepStreak;

	/** How many deliveries in a row locks have ended, counting one that still runs. */
	private int streak;

	/** The last delivery, unless it has succeeded. */
	private volatile @Nullable Delivery last;

	ListenerGuard(String sources, Class<? extends Throwable> wrapper, RefusalPause pause, Reporter reporter,
			UnfinishedRuns unfinished, int streak, IntConsumer keepStreak) {
		this.sources = sources;
		this.wrapper = wrapper;
		this.pause = pause;
		this.reporter = reporter;
		this.unfinished = unfinished;
		this.streak = streak;
		this.keepStreak = keepStreak;
	}

	/**
	 * Begin a delivery on this thread.
	 * @param acknowledgers the interfaces through which the listener settles messages by
	 * hand, the most specific first; empty if it does not, or if they tell the delivery
	 * themselves
	 */
	public Delivery begin(List<Class<?>> acknowledgers) {
		Delivery delivery = new Delivery(this.unfinished, acknowledgers, this.streak++);
		this.last = delivery;
		delivery.bind();
		return delivery;
	}

	/**
	 * End a delivery whose listener has returned.
	 * @return whether it has not run, because its own work was done
	 */
	public boolean end() {
		boolean duplicate = delivery().isDuplicate();
		forget();
		return duplicate;
	}

	/** End a delivery whose listener has thrown an exception. */
	public void end(Throwable failure) {
		LockOutcome outcome = outcome(failure);
		Delivery.unbind();
		delivery().failed(outcome);
		if (outcome == LockOutcome.NONE) {
			forget();
		}
	}

	/** Note an exception after which the application may call the listener again. */
	public void attemptFailed(Throwable failure) {
		delivery().failed(outcome(failure));
	}

	private void forget() {
		Delivery.unbind();
		this.last = null;
		this.streak = 0;
	}

	/** Leave the streak to the consumer's next guard. */
	@Override
	public void close() {
		if (this.streak > 0) {
			this.keepStreak.accept(this.streak);
		}
	}

	/** Return whether {@link #judge} may keep a failure from the ordinary path. */
	public boolean claims(Throwable failure) {
		LockOutcome outcome = outcome(failure);
		return outcome != LockOutcome.NONE && outcome != LockOutcome.INCURABLE;
	}

	/**
	 * Return whether a failure is no matter for the application's retries, because its
	 * message either waits or is a duplicate.
	 */
	public boolean settles(Throwable failure) {
		return switch (outcome(failure)) {
			case REFUSED, REFUSED_AFTER_COMMIT, MISTAKE -> true;
			case DUPLICATE -> !delivery().hasMetUncommittedRun();
			case UNKNOWN -> delivery().hasFailedInOnce();
			case INCURABLE, NONE -> false;
		};
	}

	/** Return whether the listener has started, because its own work was not done. */
	public boolean hasRun() {
		return !delivery().isDuplicate();
	}

	public boolean isFromLock(Throwable failure) {
		return outcome(failure) != LockOutcome.NONE;
	}

	/**
	 * Decide about the messages of a failed delivery.
	 * @param messages how many the listener has received
	 * @param mustRollBack whether the listener may have used a transaction of the
	 * container, which an acknowledgment would commit
	 */
	public Verdict judge(Throwable failure, int messages, boolean mustRollBack) {
		Delivery delivery = delivery();
		boolean batch = messages > 1 && !delivery.isOnce();
		LockOutcome outcome = outcome(failure);
		Verdict verdict = switch (outcome) {
			case REFUSED -> refused(delivery, batch && !mustRollBack);
			case DUPLICATE -> duplicate(delivery, batch, mustRollBack);
			case REFUSED_AFTER_COMMIT, UNKNOWN -> committed(delivery, batch && !mustRollBack, outcome, failure);
			case MISTAKE -> Verdict.REPEAT;
			case INCURABLE -> {
				reportCommit(delivery.hasCommitted());
				yield Verdict.FAIL;
			}
			case NONE -> Verdict.FAIL;
		};
		if (verdict == Verdict.ACKNOWLEDGE) {
			delivery.finish();
			forget();
		}
		return verdict;
	}

	private Verdict refused(Delivery delivery, boolean splittable) {
		reportCommit(delivery.hasCommitted());
		return (splittable && delivery.hasProgressed()) ? Verdict.SPLIT : Verdict.REPEAT;
	}

	private Verdict duplicate(Delivery delivery, boolean batch, boolean mustRollBack) {
		if (batch && !mustRollBack) {
			reportCommit(delivery.hasCommitted());
			return Verdict.SPLIT;
		}
		if (delivery.hasMetUnfinishedRun()) {
			return Verdict.REPEAT;
		}
		if (delivery.isDuplicate()) {
			return Verdict.ACKNOWLEDGE;
		}
		boolean fails = mustRollBack || delivery.hasMetUncommittedRun();
		warn(Risk.INNER_DUPLICATE, "it did not catch the WorkAlreadyDoneException of an inner call. " + (fails
				? "The delivery fails, because its transaction rolls back"
				: "The message counts as a duplicate, so whatever follows that call is skipped, even if it has never run"),
				"Catch the exception around the inner call, or move 'once' to the listener");
		return fails ? Verdict.FAIL : Verdict.ACKNOWLEDGE;
	}

	private Verdict committed(Delivery delivery, boolean splittable, LockOutcome outcome, Throwable failure) {
		if (delivery.hasFailedInOnce()) {
			logger
				.error(("The listener of %s has called a 'once' method in which a lock was busy, lost or unavailable after "
						+ "a commit. If that was the method's own commit, its work counts as done, and the next delivery "
						+ "skips the steps after it. Check the data, and complete any missing steps")
					.formatted(this.sources), failure);
		}
		reportCommit(!delivery.hasFailedInOnce());
		if (splittable) {
			// Nothing tells which messages are done, and the others must not be lost
			return Verdict.SPLIT;
		}
		return (outcome.waits() || delivery.hasFailedInOnce()) ? Verdict.REPEAT : Verdict.FAIL;
	}

	private void reportCommit(boolean repeated) {
		if (repeated) {
			warn(Risk.COMMIT_BEFORE_REFUSAL,
					"it has committed a transaction and then failed with a lock's "
							+ "exception, so the next delivery repeats that work",
					"Acquire the locks before the first commit, or do that work in a method with 'once'");
		}
	}

	/**
	 * Wait before the next delivery.
	 * @param counted whether it uses up one of the broker's attempts
	 * @return whether the container still runs
	 */
	public boolean pause(Throwable failure, boolean counted) {
		Delivery delivery = delivery();
		LockOutcome outcome = outcome(failure);
		Throwable reason = Objects.requireNonNullElse(LockOutcome.lockFailure(failure), failure);
		// The holder of the lock may be waiting for the rows of an open transaction
		boolean mayBlock = !TransactionSynchronizationManager.isActualTransactionActive();
		if (outcome == LockOutcome.MISTAKE) {
			// Each further delivery would repeat a commit, or use up an attempt
			boolean held = mayBlock && (counted || delivery.hasCommitted());
			if (held || delivery.streak() % PAUSES_PER_WARNING == 0) {
				logger.error("A message of %s is waiting until this error is corrected".formatted(this.sources),
						reason);
			}
			return held ? this.pause.untilStopped() : this.pause.briefly(delivery.streak());
		}
		if (outcome.waits() && delivery.streak() % PAUSES_PER_WARNING == QUIET_PAUSES) {
			logger.warn("A message of %s is waiting for a lock: %s".formatted(this.sources, reason.getMessage()));
		}
		if (counted) {
			warn(Risk.UNPROTECTED_LISTENER,
					"a message that cannot get its lock goes back to the broker, because the container's "
							+ "transaction must roll back. The broker gives up on it at its delivery limit",
					"Raise that limit (max-delivery-attempts on Artemis, delivery-limit of a quorum queue), or give "
							+ "the lock a waitTime");
		}
		boolean costly = mayBlock && switch (outcome) {
			case REFUSED -> counted || delivery.hasCommitted();
			case REFUSED_AFTER_COMMIT -> true;
			case UNKNOWN -> delivery.hasFailedInOnce();
			case DUPLICATE, MISTAKE, INCURABLE, NONE -> false;
		};
		return costly ? this.pause.untilFree(delivery.streak(), reason) : this.pause.briefly(delivery.streak());
	}

	/**
	 * Wait before the messages of a split batch, if they would repeat a commit.
	 */
	public void pauseBeforeSplit(Throwable failure) {
		LockOutcome outcome = outcome(failure);
		if (outcome == LockOutcome.REFUSED_AFTER_COMMIT || (outcome.waits() && delivery().hasCommitted())) {
			pause(failure, false);
		}
	}

	/** Log a waiting message that its container has acknowledged on arrival. */
	public void abandon(Throwable failure, String remedy) {
		logger.error(("A message of %s is lost: its container has stopped while it waited for a lock, and the broker "
				+ "does not deliver it again. %s")
			.formatted(this.sources, remedy), failure);
	}

	/** Return whether the wait is a long one, and another instance could take over. */
	public boolean shouldMakeWay() {
		Delivery delivery = delivery();
		return delivery.streak() >= QUIET_PAUSES && !delivery.hasProgressed();
	}

	/** Leave a failure to the error handling that the application has configured. */
	public void passOn(Throwable failure) {
		if (claims(failure)) {
			warn(Risk.UNPROTECTED_LISTENER,
					"the application's own error handling receives the exceptions of locks, so it may drop a message "
							+ "whose lock is busy, or repeat one whose work is done",
					"Let it deliver a message again, without a limit, if RetryableLockFailures matches the cause, and "
							+ "catch WorkAlreadyDoneException in the listener");
		}
	}

	/** Return whether a message that has failed in this way should wait for its lock. */
	public boolean isRefusal(Throwable failure) {
		return outcome(failure).waits();
	}

	/** Return a failure and its causes. */
	public static Stream<Throwable> causes(Throwable failure) {
		return LockOutcome.causes(failure);
	}

	/**
	 * Report a risk of this listener. An error would come too late to save its message.
	 */
	public void warn(Risk risk, String problem, String remedy) {
		this.reporter
			.report(new Report(risk, false, "The listener of " + this.sources, problem, remedy).named(this.sources));
	}

	private LockOutcome outcome(Throwable failure) {
		return LockOutcome.of(failure, this.wrapper);
	}

	/** A container can also fail outside its listener, as when it commits. */
	private Delivery delivery() {
		Delivery delivery = this.last;
		return (delivery != null) ? delivery : new Delivery(this.unfinished, List.of(), QUIET_PAUSES - 1);
	}

}
