package org.lockspring.observation.internal;

import io.micrometer.core.instrument.LongTaskTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Timer;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import org.lockspring.observation.LockObservationContext;

/**
 * Starts the {@code .active} timers of locks unless Micrometer's handler has. Spring Boot
 * 4.2 turns them off by default, but only they show a holder that hangs.
 */
public final class ActiveLockTimers implements ObservationHandler<LockObservationContext> {

	private final MeterRegistry meters;

	private ActiveLockTimers(MeterRegistry meters) {
		this.meters = meters;
	}

	/** Add a handler behind the others. As a bean, it would precede Micrometer's. */
	public static void addTo(ObservationRegistry observations, MeterRegistry meters) {
		if (!observations.isNoop()) {
			observations.observationConfig().observationHandler(new ActiveLockTimers(meters));
		}
	}

	@Override
	public boolean supportsContext(Observation.Context context) {
		return context instanceof LockObservationContext;
	}

	@Override
	public void onStart(LockObservationContext context) {
		if (context.containsKey(Timer.Sample.class) && !context.containsKey(LongTaskTimer.Sample.class)) {
			Iterable<Tag> tags = context.getLowCardinalityKeyValues()
				.stream()
				.map((each) -> Tag.of(each.getKey(), each.getValue()))
				.toList();
			context.put(this, this.meters.more().longTaskTimer(context.getName() + ".active", tags).start());
		}
	}

	@Override
	public void onStop(LockObservationContext context) {
		if (context.get(this) instanceof LongTaskTimer.Sample sample) {
			sample.stop();
		}
	}

}
