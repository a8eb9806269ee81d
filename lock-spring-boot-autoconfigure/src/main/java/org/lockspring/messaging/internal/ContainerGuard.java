package org.lockspring.messaging.internal;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;

import org.lockspring.internal.report.Reporter;

/** The state that the {@linkplain ListenerGuard guards} of one container share. */
public final class ContainerGuard {

	private final String sources;

	private final Class<? extends Throwable> wrapper;

	private final RefusalPause pause;

	private final Reporter reporter;

	private final UnfinishedRuns unfinished = new UnfinishedRuns();

	/**
	 * How many deliveries in a row locks have ended, for each consumer that has no open
	 * guard. The keys are weak, because nothing tells when a consumer is discarded.
	 */
	private final Map<Object, Integer> streaks = Collections.synchronizedMap(new WeakHashMap<>());

	ContainerGuard(String sources, Class<? extends Throwable> wrapper, RefusalPause pause, Reporter reporter) {
		this.sources = sources;
		this.wrapper = wrapper;
		this.pause = pause;
		this.reporter = reporter;
	}

	/**
	 * Return a guard for the messages that a consumer has received. Close it after them.
	 * @param consumer the Kafka consumer, the channel or the session, whose pauses grow
	 * from one guard to the next
	 */
	public ListenerGuard open(Object consumer) {
		int streak = Objects.requireNonNullElse(this.streaks.remove(consumer), 0);
		return new ListenerGuard(this.sources, this.wrapper, this.pause, this.reporter, this.unfinished, streak,
				(next) -> this.streaks.put(consumer, next));
	}

}
