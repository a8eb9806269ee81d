package org.lockspring.core.internal.queue;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;

/**
 * The callers that wait for one lock, in the order in which they will get it. Part of a
 * {@link LockStateMachine}.
 */
final class Callers {

	private static final long NEVER = Long.MAX_VALUE;

	/** How long a caller waits before a report names the holder. */
	private static final long LONG_WAIT = Duration.ofSeconds(10).toNanos();

	/** The smallest pause between two reports. */
	private static final long REPORT_PAUSE = Duration.ofMinutes(1).toNanos();

	private final Deque<Caller> queue = new ArrayDeque<>(1);

	/** May be earlier than the earliest deadline in the queue, but never later. */
	private long earliestDeadline = NEVER;

	/** When a long wait may be reported. */
	private long reportFrom;

	void add(Caller caller) {
		this.queue.add(caller);
		this.earliestDeadline = Math.min(this.earliestDeadline, caller.deadline());
	}

	boolean isEmpty() {
		return this.queue.isEmpty();
	}

	int size() {
		return this.queue.size();
	}

	@Nullable Caller peek() {
		return this.queue.peek();
	}

	Caller first() {
		return this.queue.element();
	}

	Caller removeFirst() {
		return this.queue.remove();
	}

	List<Caller> toList() {
		return List.copyOf(this.queue);
	}

	Stream<LockRequest> requests() {
		return this.queue.stream().map(Caller::request);
	}

	long earliestDeadline() {
		return this.earliestDeadline;
	}

	/** Forget the deadlines of former callers, once none waits. */
	void forgetDeadlines() {
		this.earliestDeadline = NEVER;
	}

	/** Remove those readers ahead of the first writer that are admitted. */
	void removeReaders(Predicate<Caller> admission) {
		for (Iterator<Caller> callers = this.queue.iterator(); callers.hasNext();) {
			Caller caller = callers.next();
			if (!caller.request().shared()) {
				break;
			}
			if (admission.test(caller)) {
				callers.remove();
			}
		}
	}

	/** Refuse a caller, if it still waits. */
	void refuse(Caller caller, @Nullable Throwable reason, List<Effect> effects) {
		if (this.queue.remove(caller)) {
			effects.add(new Effect.Refuse(caller, reason, null));
		}
	}

	void refuseAll(Throwable reason, List<Effect> effects) {
		this.queue.forEach((caller) -> effects.add(new Effect.Refuse(caller, reason, null)));
		this.queue.clear();
		forgetDeadlines();
	}

	/**
	 * Remove the callers whose wait time is over.
	 * @param heldByReaders whether the readers ahead of the first writer can still join
	 */
	void removeOverdue(boolean heldByReaders, long now, Consumer<Caller> refusal) {
		this.earliestDeadline = NEVER;
		boolean openToReaders = heldByReaders;
		for (Iterator<Caller> callers = this.queue.iterator(); callers.hasNext();) {
			Caller caller = callers.next();
			if (now >= caller.deadline() && !(openToReaders && caller.request().shared())) {
				callers.remove();
				refusal.accept(caller);
			}
			else {
				openToReaders &= caller.request().shared();
				this.earliestDeadline = Math.min(this.earliestDeadline, caller.deadline());
			}
		}
	}

	/** Return the caller whose long wait is to be reported now. */
	@Nullable Caller takeLongWait(long now) {
		Caller first = this.queue.peek();
		if (first == null || now < this.reportFrom || now - first.since() < LONG_WAIT) {
			return null;
		}
		this.reportFrom = now + REPORT_PAUSE;
		return first;
	}

}
