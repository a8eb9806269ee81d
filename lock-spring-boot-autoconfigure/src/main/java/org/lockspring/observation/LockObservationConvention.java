package org.lockspring.observation;

import java.util.Locale;

import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;
import org.lockspring.core.LeaseEvent;

/**
 * The tags of all metrics and traces of locks. A bean that implements this interface
 * replaces them.
 *
 * @since 0.1.0
 */
public interface LockObservationConvention extends ObservationConvention<LockObservationContext> {

	/**
	 * Return the tags of metrics and traces: the name, mode and backend of the lock, and
	 * the outcome if there is one. Metrics keep a time series for each combination.
	 */
	@Override
	default KeyValues getLowCardinalityKeyValues(LockObservationContext context) {
		String name = context.getRequest().name();
		KeyValues values = KeyValues.of(KeyValue.of("name", name.isEmpty() ? KeyValue.NONE_VALUE : name),
				KeyValue.of("mode", context.getRequest().mode().name().toLowerCase(Locale.ROOT)),
				KeyValue.of("backend", context.getBackend()));
		LeaseEvent outcome = context.getOutcome();
		return (outcome != null) ? values.and("outcome", outcome.name().toLowerCase(Locale.ROOT).replace('_', '-'))
				: values;
	}

	/**
	 * Return the tags of traces only: the caller. The key is left out, because it can
	 * contain personal data.
	 */
	@Override
	default KeyValues getHighCardinalityKeyValues(LockObservationContext context) {
		return KeyValues.of("caller", context.getRequest().caller());
	}

	@Override
	default boolean supportsContext(Observation.Context context) {
		return context instanceof LockObservationContext;
	}

}
