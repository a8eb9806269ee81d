package org.lockspring.observation;

import java.util.function.Consumer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import org.jspecify.annotations.Nullable;
import org.lockspring.LockRequest;
import org.lockspring.core.LeaseEvent;
import org.lockspring.core.LeaseParticipant;

import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * Observes locks with Micrometer: {@code lock.acquire} covers the time until a caller
 * holds a lock or gives up, {@code lock.hold} the time until the lock is released, and
 * {@code lock.renew} the time until the store has renewed a lease that is due. Calls that
 * enter a lock again are not observed.
 *
 * @since 0.1.0
 */
public final class LockObservations implements LeaseParticipant, AopInfrastructureBean {

	private static final Observation.Event HAND_OVER = Observation.Event.of("handover");

	private static final Observation.Event UNUSED_TOKEN = Observation.Event.of("unused.token");

	private static final Observation.Event TERMINATION = Observation.Event.of("termination");

	private static final Observation.Event CONFLICT = Observation.Event.of("conflict");

	private static final Observation.Event BLOCKED = Observation.Event.of("blocked");

	private final ObservationRegistry registry;

	private final @Nullable LockObservationConvention convention;

	/**
	 * Create a participant for a {@code LockTemplate}.
	 * @param registry receives the observations
	 * @param convention replaces the tags; {@code null} for those of
	 * {@link LockObservationConvention}
	 */
	public LockObservations(ObservationRegistry registry, @Nullable LockObservationConvention convention) {
		this.registry = registry;
		this.convention = convention;
	}

	@Override
	public @Nullable Consumer<LeaseEvent> observe(LockRequest request, String backend) {
		return this.registry.isNoop() ? null : new ObservedLease(request, backend);
	}

	/** One caller and its lease. Several threads may report events at once. */
	private final class ObservedLease implements Consumer<LeaseEvent> {

		private final LockRequest request;

		private final String backend;

		/** The observation around the call; {@code null} if there is none. */
		private final @Nullable ObservationView parent;

		/** The wait for the lock, and then its hold. */
		private @Nullable Observation current;

		private @Nullable Observation renewal;

		ObservedLease(LockRequest request, String backend) {
			this.request = request;
			this.backend = backend;
			this.parent = LockObservations.this.registry.getCurrentObservation();
		}

		@Override
		public synchronized void accept(LeaseEvent event) {
			Observation observed = this.current;
			if (event == LeaseEvent.WAITING) {
				this.current = start("lock.acquire", this.parent);
			}
			else if (observed != null) {
				accept(event, observed);
			}
		}

		private void accept(LeaseEvent event, Observation observed) {
			switch (event) {
				case ACQUIRED -> {
					this.current = null;
					stop(observed, event);
					this.current = start("lock.hold", this.parent);
				}
				case HANDED_OVER -> observed.event(HAND_OVER);
				case TOOK_OVER -> observed.event(TERMINATION);
				case CONFLICT -> observed.event(CONFLICT);
				case BLOCKED -> observed.event(BLOCKED);
				case TOKEN_UNUSED -> observed.event(UNUSED_TOKEN);
				case RENEWING -> this.renewal = (this.renewal != null) ? this.renewal : start("lock.renew", observed);
				case RENEWED, NOT_RENEWED -> endRenewal(event);
				default -> {
					// The caller does not get the lock, or its lease has ended
					this.current = null;
					endRenewal(event);
					stop(observed, event);
				}
			}
		}

		private void endRenewal(LeaseEvent event) {
			Observation ended = this.renewal;
			this.renewal = null;
			if (ended != null) {
				stop(ended, event);
			}
		}

		private Observation start(String name, @Nullable ObservationView parent) {
			LockObservationConvention convention = LockObservations.this.convention;
			LockObservationContext context = new LockObservationContext(this.request, this.backend, convention == null);
			Observation observation = Observation.createNotStarted(name, () -> context, LockObservations.this.registry);
			// Another thread may grant the lock, within an observation of its own
			context.setParentObservation(parent);
			return ((convention != null) ? observation.observationConvention(convention) : observation).start();
		}

		private static void stop(Observation observation, LeaseEvent event) {
			if (observation.getContext() instanceof LockObservationContext context) {
				context.setOutcome(event);
			}
			observation.stop();
		}

	}

}
