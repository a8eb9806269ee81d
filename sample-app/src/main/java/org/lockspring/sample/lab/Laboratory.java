package org.lockspring.sample.lab;

import java.util.List;
import java.util.Optional;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.server.ResponseStatusException;

/**
 * Runs one experiment at a time, and remembers the latest run.
 */
@Component
class Laboratory {

	private static final Log logger = LogFactory.getLog(Laboratory.class);

	private final List<Experiment> experiments;

	private @Nullable Run latest;

	Laboratory(List<Experiment> experiments) {
		this.experiments = experiments;
	}

	List<Experiment> experiments() {
		return this.experiments;
	}

	synchronized Run start(String id) {
		Experiment experiment = this.experiments.stream()
			.filter((candidate) -> candidate.id().equals(id))
			.findFirst()
			.orElseThrow(
					() -> new ResponseStatusException(HttpStatus.NOT_FOUND, "There is no experiment '" + id + "'"));
		if (experiment.unavailable() != null) {
			throw new ResponseStatusException(HttpStatus.CONFLICT, experiment.unavailable());
		}
		if (running().isPresent()) {
			throw new ResponseStatusException(HttpStatus.CONFLICT,
					"Another experiment is running. Wait for its end, or stop it");
		}
		Run run = new Run(experiment);
		this.latest = run;
		new Thread(run::perform, "laboratory").start();
		return run;
	}

	synchronized Optional<Run> running() {
		return Optional.ofNullable(this.latest).filter((run) -> !run.isOver());
	}

	synchronized Run find(long id) {
		if (this.latest == null || this.latest.id() != id) {
			throw new ResponseStatusException(HttpStatus.NOT_FOUND, "This run has ended");
		}
		return this.latest;
	}

	@EventListener
	void invite(WebServerInitializedEvent event) {
		logger.info("Open http://localhost:%d/ to see what a pause does to a lock"
			.formatted(event.getWebServer().getPort()));
	}

	/**
	 * End the latest run before the web server waits for the responses that follow it.
	 */
	@EventListener(ContextClosedEvent.class)
	synchronized void close() {
		if (this.latest != null) {
			this.latest.stop("The application has ended");
		}
	}

}
