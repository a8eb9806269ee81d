package org.lockspring.sample.lab;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One run of an experiment, and all of its events.
 */
final class Run {

	private static final Duration PATIENCE = Duration.ofMinutes(2);

	/** Also the id: unlike a counter, it differs from those before a restart. */
	private final long begin = System.currentTimeMillis();

	private final Sinks.Many<Event> events = Sinks.many().replay().all();

	private final Sinks.Empty<Void> failure = Sinks.empty();

	private final Experiment experiment;

	private volatile boolean over;

	Run(Experiment experiment) {
		this.experiment = experiment;
	}

	long id() {
		return this.begin;
	}

	Experiment experiment() {
		return this.experiment;
	}

	/**
	 * Return the events from the beginning, also to those who subscribe late.
	 */
	Flux<Event> events() {
		return this.events.asFlux();
	}

	boolean isOver() {
		return this.over;
	}

	/**
	 * Run the experiment to its end, which is a verdict in any case.
	 */
	void perform() {
		Verdict verdict;
		try {
			verdict = this.experiment.scenario().run(this);
		}
		catch (Exception ex) {
			verdict = new Verdict(Verdict.Outcome.FAILED, String.valueOf(ex.getMessage()), List.of());
		}
		this.over = true;
		publish(verdict.toEvent());
		this.events.tryEmitComplete();
	}

	/**
	 * Check that the page shows a task that is about to run.
	 */
	void requireShown(String task) {
		if (!ShownCode.declares(this.experiment.code(), task)) {
			throw new IllegalStateException(
					"The experiment does not show '%s', which it runs. Add the task in Experiments".formatted(task));
		}
	}

	/**
	 * Make the run fail, if it has not ended.
	 * @param reason a sentence for the user
	 */
	void fail(String reason) {
		this.failure.tryEmitError(new IllegalStateException(reason));
	}

	/**
	 * Make the run fail, and wait until all of its processes have ended.
	 */
	void stop(String reason) {
		fail(reason);
		this.events.asFlux().blockLast(PATIENCE);
	}

	/**
	 * Publish the rows of the picture, which two instances will fill.
	 */
	void begin(Lane... lanes) {
		publish("lanes", null, "The experiment begins", Map.of("lanes", lanes));
		publish("progress", null, "Starting two instances ...", Map.of());
	}

	void publish(String kind, @Nullable String lane, String text, Map<String, Object> details) {
		publish(Event.now(kind, lane, text, details));
	}

	synchronized void publish(Event event) {
		this.events.tryEmitNext(event.since(this.begin));
	}

	/**
	 * Wait for an event, unless it has happened already.
	 * @throws IllegalStateException if the run fails before
	 */
	Event await(Predicate<Event> condition) {
		return await(condition, 1).get(0);
	}

	/**
	 * Wait for several events.
	 */
	List<Event> await(Predicate<Event> condition, int count) {
		return Objects.requireNonNull(unlessFailed(this.events.asFlux().filter(condition).take(count).collectList())
			.timeout(PATIENCE)
			.onErrorMap(TimeoutException.class,
					(ex) -> new IllegalStateException("The experiment does not go on. Is this machine busy?", ex))
			.block());
	}

	/**
	 * Let time pass.
	 */
	void sleep(Duration time) {
		unlessFailed(Mono.delay(time)).block();
	}

	private <T> Mono<T> unlessFailed(Mono<T> mono) {
		return Mono.firstWithSignal(mono, this.failure.asMono().then(Mono.never()));
	}

}
